# Replicated mode with the default timeout (3 s) and retries. lockmark replaces the address.
replicatedServersConfig:
  nodeAddresses:
    - "redis://127.0.0.1:6379"
  readMode: "MASTER"
