"""What the Python tests share, one module for each job.

counted   results: the closing line, skips, checks of campaigns     abi       calldata and return values
waiting   until()                                                   crypto    Keccak, secp256k1, RLP
paths     the checkout, npm's programs, scratch folders             wallet    signed transactions, cast
ports     free ports                                                anvil     an L1 and its compiled contracts
process   run() a command; Process for a daemon                     endpoint  mock HTTP and JSON-RPC servers
rpc       the HTTP, JSON-RPC and WebSocket client                   network   `tandem testnet`
home      one validator's key and genesis file                      browser, postgres
"""
