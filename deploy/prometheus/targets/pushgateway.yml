# The Pushgateway that `--push` sends metrics to.
- targets:
    - localhost:9091
