# A data source for the dashboard rows.json, which shows the logs, errors and latency of one tenant.
#
# 1. Install Grafana's plugin yesoreyeram-infinity-datasource.
# 2. Copy this file to Grafana's directory provisioning/datasources, and enter the address of the admin port of a node
#    that stores rows. If Grafana runs on another machine, open that port; see docs/security.md#the-admin-port.
# 3. Run `openwit token create --tenant shop --read-only --file FILE`, where FILE is the node's tokens file. Put the
#    token into Grafana's environment variable OPENWIT_TOKEN. Never use the operator's token, which can erase data.
# 4. Restart Grafana, and import rows.json.
#
# If a query's answer may be incomplete, its panel shows the HTTP status 409 instead of the data. To see the cause, run
# the same query with `openwit query`.
apiVersion: 1
datasources:
  - name: OpenWit rows
    uid: openwit-rows
    type: yesoreyeram-infinity-datasource
    # The admin address of a node with storage. It stands in allowedHosts too.
    url: http://127.0.0.1:9600
    jsonData:
      allowedHosts: [http://127.0.0.1:9600]
      # A node stops a query after 60 seconds, and then says why.
      timeoutInSeconds: 70
      # For a node without tokens, remove this line and the two below.
      auth_method: bearerToken
    secureJsonData:
      bearerToken: $OPENWIT_TOKEN
