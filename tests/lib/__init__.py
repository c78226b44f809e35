"""What the Python tests share, one module for each job.

counted   results: the closing line, skips, checks of campaigns     abi       calldata and return values
waiting   until()                                                   crypto    Keccak, secp256k1, RLP
paths     the checkout, npm's programs, scratch folders             wallet    signed transactions, cast
ports     free ports                                                anvil     an L1 and its compiled contracts
process   run() a command; Process for a daemon                     endpoint  mock HTTP and JSON-RPC servers
rpc       the HTTP, JSON-RPC and WebSocket client                   network   `tandem testnet`
home      one validator's key and genesis file                      browser, postgres
geth      a geth without peers; geth_errors has its texts           geth_l1   as an L1, by engine and geth_control

Scenarios on a network, of which a walk is made:

walk        its command line, network and stages         proofs      prove and finalize, really or not
commands    a command, and a user's account              bridge      deposit, withdraw, claim; the bridge's books
settlement  the contracts' state, the mock verifier      exits       rebuild and escape
governance  the timelock and the council                 validators  joining, signing together, eras
balances    every balance, recomputed as by an exchange
committee, tee, two_chains, portal, package, load        stored, upgrades  networks of earlier releases
"""
