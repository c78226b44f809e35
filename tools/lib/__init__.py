"""What the driver of geth (testnet/l1/geth) and the tests share, one module for each job.

abi      calldata and return values      process  run() a command; Process for a daemon
crypto   Keccak, secp256k1, RLP          rpc      the HTTP, JSON-RPC and WebSocket client
wallet   signed transactions             server   an HTTP server
waiting  until()                         ports    free ports
"""
