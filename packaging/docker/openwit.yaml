# The configuration in the image. Mount your own file in its place, or set keys by variables such as
# OPENWIT_SECURITY__AUTHENTICATION__ENABLED. Other machines can reach these ports, so the node starts only with
# security.authentication or with security.allow_unauthenticated.
node:
  data_dir: /var/lib/openwit/data
ingestion:
  grpc: {bind: 0.0.0.0}
  http: {bind: 0.0.0.0}
admin:
  probes: {enabled: true}
