"""What the Python tests share, one module for each job. It builds on tools.lib, which has processes and JSON-RPC.

counted   results: the closing line, skips, checks of campaigns     anvil     an L1, its compiled contracts, cast
paths     the checkout, npm's programs, scratch folders             endpoint  mock JSON-RPC servers
home      one validator's key and genesis file                      network   `tandem testnet`
geth_l1   geth as an L1; geth_errors has its texts                  browser, postgres

Scenarios on a network, of which a walk is made:

walk        its command line, network and stages         proofs      prove and finalize, really or not
commands    a command, and a user's account              bridge      deposit, withdraw, claim; the bridge's books
settlement  the contracts' state, the mock verifier      exits       rebuild and escape
governance  the timelock and the council                 validators  joining, signing together, eras
balances    every balance, recomputed as by an exchange
committee, tee, two_chains, portal, package, load        stored, upgrades  networks of earlier releases
"""
