package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"time"
)

// certificateVariables returns the fixture values that the server parses or compares with its clock.
func certificateVariables() map[string]string {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	check(err)
	now := time.Now().UTC()
	template := &x509.Certificate{NotBefore: now, NotAfter: now.Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	signed := must(x509.CreateCertificate(rand.Reader, template, template, public, private))
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	request := must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private))
	encode := base64.StdEncoding.EncodeToString
	return map[string]string{
		"$certificate":       string(certificate),
		"$certificateBase64": encode(certificate),
		"$requestDER":        encode(request),
		"$requestPEM":        encode(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request})),
		"$notBefore":         now.Format(time.RFC3339),
		"$refresh":           now.Add(30 * time.Minute).Format(time.RFC3339),
		"$notAfter":          template.NotAfter.Format(time.RFC3339),
	}
}
