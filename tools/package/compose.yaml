# Three nodes that find each other on the Compose network. They share a secret, which Compose reads from .env:
#   echo "TROUPE_DISCOVERY_SECRET=$(docker run --rm localhost/troupe:@VERSION@ token discovery-secret)" >.env
#   docker compose up --detach --wait
name: troupe

x-node: &node
  image: localhost/troupe:@VERSION@
  privileged: true
  cgroup: private
  restart: unless-stopped
  stop_grace_period: 90s

x-secret: &secret
  TROUPE_DISCOVERY_SECRET: ${TROUPE_DISCOVERY_SECRET:?create .env as the top of compose.yaml shows}

services:
  server:
    <<: *node
    hostname: server
    networks: {nodes: {ipv4_address: 172.30.77.10}}
    environment: *secret
    ports: ["127.0.0.1:6443:6443"]
    volumes: ["server:/var/lib/troupe", "/lib/modules:/lib/modules:ro"]
  worker1:
    <<: *node
    hostname: worker1
    networks: {nodes: {ipv4_address: 172.30.77.11}}
    environment: &worker
      <<: *secret
      TROUPE_DISCOVER: "true"
    volumes: ["worker1:/var/lib/troupe", "/lib/modules:/lib/modules:ro"]
  worker2:
    <<: *node
    hostname: worker2
    networks: {nodes: {ipv4_address: 172.30.77.12}}
    environment: *worker
    volumes: ["worker2:/var/lib/troupe", "/lib/modules:/lib/modules:ro"]

# Without fixed addresses, all nodes could get new ones in the same restart, and would not find each other again.
networks:
  nodes:
    ipam:
      config: [{subnet: 172.30.77.0/24}]

volumes:
  server:
  worker1:
  worker2:
