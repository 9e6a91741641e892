# One configuration for a gateway, an ingest node and storage.
# docs/install.md#set-up-for-production creates the files that it names.
#
# Each node needs these environment variables:
#   ROLE             gateway, ingest or storage
#   ADDRESS          the IP address on which this node listens
#   STORAGE_ADDRESS  the IP address of the storage node
#   POSTGRES_URL     Postgres's connection string, with its sslmode and without the password
#   CONFIG_DIR       the directory with the tokens and certificates

# Storage deletes older rows, and the gateway rejects them.
storage_node.retention:
  days: 30
  signals: {traces: {days: 7}, metrics: {days: 365}}

# The gateway keeps a row that breaks its schema as a dead letter.
validation.schemas:
  - tenant: "*"
    signal: logs
    resource:
      service.name: {type: string, required: true}
      deployment.environment.name: {type: string, required: true}
  - tenant: "*"
    signal: traces
    resource:
      service.name: {type: string, required: true}
      deployment.environment.name: {type: string, required: true}
  - tenant: "*"
    signal: metrics
    resource:
      service.name: {type: string, required: true}
      deployment.environment.name: {type: string, required: true}

deployment.role: ${ROLE}
node.data_dir: /var/lib/openwit

# Clients and operators send tokens.
security.authentication:
  enabled: true
  tokens_file: ${CONFIG_DIR}/clients.yaml
admin.token_file: ${CONFIG_DIR}/admin.token

tls:
  enabled: true
  cert_path: ${CONFIG_DIR}/tls.crt
  key_path: ${CONFIG_DIR}/tls.key
  ca_path: ${CONFIG_DIR}/ca.pem

# Nodes present their certificate. Each certificate of this CA may send rows for all tenants, so give clients none.
ingest_node.tls.client_ca_path: ${CONFIG_DIR}/ca.pem
storage_node.tls.client_ca_path: ${CONFIG_DIR}/ca.pem

ingestion.grpc.bind: ${ADDRESS}
ingestion.http.bind: ${ADDRESS}
ingest_node.bind: ${ADDRESS}
admin.bind: ${ADDRESS}
storage_node.flight.bind_addr: ${ADDRESS}:9401
handoff.flight.endpoint: grpc+tls://${STORAGE_ADDRESS}:9401

networking.gossip:
  listen_addr: ${ADDRESS}:7946
  seeds: ["${STORAGE_ADDRESS}:7946"]
  secret_file: ${CONFIG_DIR}/gossip.secret

metastore.postgres:
  connection_string: ${POSTGRES_URL}
  password_file: ${CONFIG_DIR}/postgres.password
