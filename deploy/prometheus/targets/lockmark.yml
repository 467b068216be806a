# List the `--metrics` address of each lockmark process.
- targets:
    - localhost:9464
