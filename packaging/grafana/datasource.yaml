# A data source for the stored rows. Copy this file to Grafana's provisioning/datasources, and see docs/monitoring.md.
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
