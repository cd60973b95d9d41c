troupe_test(net_certificates_test LINKS net)
