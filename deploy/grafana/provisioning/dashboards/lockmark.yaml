# The dashboards of this repository, in a folder of their own. They are read from
# /etc/lockmark/dashboards; change that path if Grafana runs outside of a container.
# https://grafana.com/docs/grafana/latest/administration/provisioning/#dashboards
apiVersion: 1

providers:
  - name: lockmark
    orgId: 1
    folder: lockmark
    folderUid: lockmark
    type: file
    disableDeletion: true
    allowUiUpdates: false
    updateIntervalSeconds: 30
    options:
      path: /etc/lockmark/dashboards
