# Grafana's data source: Prometheus, which scrapes every second.
# https://grafana.com/docs/grafana/latest/administration/provisioning/#data-sources
apiVersion: 1

datasources:
  - name: lockmark
    uid: lockmark-prometheus
    type: prometheus
    access: proxy
    url: $LOCKMARK_PROMETHEUS_URL
    isDefault: true
    editable: false
    jsonData:
      httpMethod: POST
      timeInterval: 1s
      prometheusType: Prometheus
