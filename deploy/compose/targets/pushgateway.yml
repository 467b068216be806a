# Scrapes the Pushgateway. Start the run with `--push http://127.0.0.1:9091`.
- targets:
    - pushgateway:9091
