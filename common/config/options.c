#include "common/config/options.h"

#include "base/core/assert.h"

#define SECOND INT64_C(1000000000)
#define HOUR (3600 * SECOND)
#define WEI_PER_GWEI INT64_C(1000000000)
#define MIB (INT64_C(1) << 20)
#define GIB (INT64_C(1) << 30)
#define TIB (INT64_C(1) << 40)

#define OPTION(id, section, key, kind, list, initial, choices, least, most, summary)               \
    [NODE_OPT_##                                                                                   \
        id] = {section, key, NODE_OPTION_##kind, list, initial, choices, least, most, summary}
#define TEXT(id, section, key, initial, summary)                                                   \
    OPTION(id, section, key, TEXT, false, initial, NULL, 0, 0, summary)
#define TEXTS(id, section, key, initial, summary)                                                  \
    OPTION(id, section, key, TEXT, true, initial, NULL, 0, 0, summary)
#define CHOICE(id, section, key, initial, choices, summary)                                        \
    OPTION(id, section, key, CHOICE, false, initial, choices, 0, 0, summary)
#define SOCKET(id, section, key, initial, summary)                                                 \
    OPTION(id, section, key, SOCKET, false, initial, NULL, 0, 0, summary)
#define INTEGER(id, section, key, initial, least, most, summary)                                   \
    OPTION(id, section, key, INTEGER, false, initial, NULL, least, most, summary)
#define DURATION(id, section, key, initial, least, most, summary)                                  \
    OPTION(id, section, key, DURATION, false, initial, NULL, least, most, summary)
#define BYTES(id, section, key, initial, least, most, summary)                                     \
    OPTION(id, section, key, BYTES, false, initial, NULL, least, most, summary)
#define GWEI(id, section, key, initial, least, most, summary)                                      \
    OPTION(id, section, key, GWEI, false, initial, NULL, least, most, summary)
#define BOOLEAN(id, section, key, initial, summary)                                                \
    OPTION(id, section, key, BOOLEAN, false, initial, NULL, 0, 1, summary)

static const struct node_option_info OPTIONS[NODE_OPTIONS_COUNT] = {
    TEXT(NODE_NAME, "node", "name", "", "name in the log, on the dashboard and in `tandem status`"),
    TEXT(NODE_HOME, "node", "home", "", "folder of keys, data and logs; empty: ~/.tandem"),
    CHOICE(NODE_ROLE, "node", "role", "validator", "validator follower",
           "a follower signs nothing and needs no key"),
    INTEGER(NODE_ADMISSION_THREADS, "node", "admission_threads", "0", 0, 64,
            "threads that check transactions from peers; 0: one a core, up to 16"),
    INTEGER(NODE_EXECUTION_THREADS, "node", "execution_threads", "0", 0, 64,
            "threads that share a block's signatures and hashing; 0: one a core, up to 16"),
    BOOLEAN(NODE_GUEST_CHECK, "node", "guest_check", "false",
            "for tests without proofs: run each block again in the emulated guest, and stop if "
            "the results differ"),

    SOCKET(P2P_LISTEN, "p2p", "listen", "127.0.0.1:30645", "where peers connect to"),
    SOCKET(P2P_EXTERNAL_ADDRESS, "p2p", "external_address", "",
           "the address that peers are told to dial; empty: p2p.listen"),
    OPTION(P2P_PEERS, "p2p", "peers", PEER, true, "", NULL, 0, 0,
           "peers that are always kept; `tandem init` prints the id"),
    OPTION(P2P_SEEDS, "p2p", "seeds", PEER, true, "", NULL, 0, 0,
           "nodes that are asked for the validators' addresses"),
    OPTION(P2P_RELAYS, "p2p", "relays", IP, true, "", NULL, 0, 0,
           "up to 16 TCP proxies in front of p2p.listen; connections from them must begin with a "
           "PROXY protocol header of version 2"),
    INTEGER(P2P_MAX_PEERS, "p2p", "max_peers", "192", 1, 512,
            "connections at once, at most 512; configured peers and a validator's fellow "
            "validators get one even beyond it"),
    DURATION(P2P_HANDSHAKE_TIMEOUT, "p2p", "handshake_timeout", "5s", SECOND / 10, 60 * SECOND,
             "time for an incoming connection to complete its handshake"),

    INTEGER(MEMPOOL_MAX_TXS, "mempool", "max_txs", "65536", 1, 10000000,
            "pending transactions held; a full mempool evicts some"),
    BYTES(MEMPOOL_MAX_BYTES, "mempool", "max_bytes", "134217728", MIB, 64 * GIB,
          "bytes of transactions held"),
    INTEGER(MEMPOOL_PER_ACCOUNT, "mempool", "per_account", "64", 1, 65536,
            "transactions of one sender behind a nonce gap; of one with delegated code, all"),
    DURATION(MEMPOOL_IDLE_WAIT, "mempool", "idle_wait", "200ms", 0, SECOND,
             "at block interval 0: how long a leader waits for a transaction"),
    CHOICE(MEMPOOL_ORDERING, "mempool", "ordering", "auto", "auto tip arrival",
           "which transaction goes first; auto: as the genesis file says, else tip"),

    DURATION(SEQUENCER_BLOCK_GAP, "sequencer", "block_gap", "0s", 0, SECOND,
             "at block interval 0: least time between own blocks; 0s: none; unset, the profile's"),
    INTEGER(SEQUENCER_GAS_PER_SECOND, "sequencer", "gas_per_second", "0", 0, TIB,
            "at block interval 0: most gas ordered in a second; 0: no limit; unset, the profile's"),
    OPTION(SEQUENCER_FOLLOWERS, "sequencer", "followers", ID, true, "", NULL, 0, 0,
           "transport ids of nodes whose heads a sole sequencer checks before it signs"),

    SOCKET(RPC_HTTP, "rpc", "http", "127.0.0.1:8645", "JSON-RPC over HTTP"),
    SOCKET(RPC_WS, "rpc", "ws", "127.0.0.1:8646", "JSON-RPC over WebSocket"),
    TEXTS(RPC_NAMESPACES, "rpc", "namespaces", "eth,net,web3,tandem",
          "methods served; also txpool (this node's mempool), ots and erigon (Otterscan), debug "
          "and trace (a trace takes as "
          "long as its block took)"),
    BOOLEAN(RPC_JS_TRACERS, "rpc", "js_tracers", "false",
            "let debug methods run callers' JavaScript, each in a sandbox of up to 256 MiB"),
    BYTES(RPC_MAX_BODY_BYTES, "rpc", "max_body_bytes", "2097152", 1024, GIB,
          "size of one request or batch"),
    BYTES(RPC_MAX_ANSWER_BYTES, "rpc", "max_answer_bytes", "16777216", 16 * MIB, TIB,
          "size of the answer to one request or batch, which is built in memory; a block's trace "
          "gets 5 s for each 16 MiB"),
    INTEGER(RPC_MAX_CONNS, "rpc", "max_conns", "1024", 1, 1000000,
            "connections for HTTP, and again for WebSocket; a remote address gets a quarter"),
    INTEGER(RPC_RATE_PER_IP, "rpc", "rate_per_ip", "1000", 0, 10000000,
            "requests a second from one address; 0 lifts all limits per address, for a proxy"),
    OPTION(RPC_ALLOWED_HOSTS, "rpc", "allowed_hosts", HOST, true, "", NULL, 0, 0,
           "names served besides localhost and IP addresses; \"*\": all"),
    INTEGER(RPC_MAX_BATCH_CALLS, "rpc", "max_batch_calls", "1000", 1, 100000,
            "calls in one batch request"),
    INTEGER(RPC_THREADS, "rpc", "threads", "0", 0, 64,
            "requests worked on at once; 0: one a core, up to 16"),
    DURATION(RPC_SYNC_TIMEOUT, "rpc", "sync_timeout", "20s", SECOND / 100, 60 * SECOND,
             "wait of eth_sendRawTransactionSync where the call names none"),
    TEXT(RPC_ENVELOPE_PAYER, "rpc", "envelope_payer", "",
         "key file of the account that pays for the envelopes of /encrypted; empty: that path "
         "takes no transactions"),
    TEXT(RPC_ENVELOPE_PASSWORD_FILE, "rpc", "envelope_password_file", "",
         "opens that key; empty: signer.password_file does"),
    INTEGER(RPC_ENVELOPES_PER_MINUTE, "rpc", "envelopes_per_minute", "10", 0, 1000000,
            "transactions that one address may send to /encrypted; 0: no limit"),
    /* Time is not checked within a frame, so this alone bounds one. */
    INTEGER(RPC_GAS_CAP, "rpc", "gas_cap", "50000000", 21000, 1000000000,
            "most gas of a call or estimate; unless it is set, it grows with a block's gas, up to "
            "2^28"),
    GWEI(RPC_TX_FEE_CAP, "rpc", "tx_fee_cap_gwei", "1000000000", 0, 9000000000 * WEI_PER_GWEI,
         "most that a transaction may pay above the base fee; the default is 1 ether; 0: no cap"),

    SOCKET(OPS_LISTEN, "ops", "listen", "127.0.0.1:9645", "health, metrics and dashboard"),
    OPTION(OPS_ALLOWED_HOSTS, "ops", "allowed_hosts", HOST, true, "", NULL, 0, 0,
           "names served besides localhost and IP addresses; \"*\": all"),
    BOOLEAN(OPS_METRICS, "ops", "metrics", "true", "serve /metrics"),
    BOOLEAN(OPS_DASHBOARD, "ops", "dashboard", "true", "serve the dashboard at /"),
    OPTION(OPS_VALIDATOR_NAMES, "ops", "validator_names", LABEL, true, "", NULL, 0, 0,
           "\"0xADDRESS=NAME\" for the dashboard and top; else the genesis file's names"),
    BOOLEAN(OPS_TRACES, "ops", "traces", "false",
            "let the dashboard run calls and traces, to show tokens and call trees"),
    OPTION(OPS_TOKENS, "ops", "tokens", ADDRESS, true, "", NULL, 0, 0,
           "tokens on this chain whose balances the dashboard shows without searching for them"),
    TEXT(OPS_ABIS, "ops", "abis", "",
         "folder of ABI files or Foundry or Hardhat artifacts, with which the dashboard decodes"),

    BOOLEAN(PORTAL_ENABLED, "portal", "enabled", "false",
            "serve the page for wallets at /portal of ops.listen; it publishes this section"),
    TEXT(PORTAL_RPC, "portal", "rpc", "",
         "this chain's JSON-RPC URL for browsers and wallets; empty: rpc.http"),
    TEXT(PORTAL_L1_RPC, "portal", "l1_rpc", "",
         "L1's JSON-RPC URL for browsers; empty: the portal has no bridge"),
    TEXTS(PORTAL_DESTINATIONS, "portal", "destinations", "",
          "JSON-RPC URLs of the chains that it offers transfers to"),
    OPTION(PORTAL_TOKENS, "portal", "tokens", ADDRESS, true, "", NULL, 0, 0,
           "addresses on L1 of the tokens that it lists"),
    OPTION(PORTAL_FILLERS, "portal", "fillers", LINK, true, "", NULL, 0, 0,
           "base URLs of the fillers whose offers it shows; empty: no fast transfers"),
    TEXT(PORTAL_NAME, "portal", "name", "", "its title; empty: the chain's name"),
    TEXT(PORTAL_LOGO, "portal", "logo", "", "an SVG, PNG, JPEG or WebP file of up to 256 KiB"),
    OPTION(PORTAL_COLOR, "portal", "color", COLOR, false, "", NULL, 0, 0,
           "of its buttons and links; empty: blue"),
    OPTION(PORTAL_DARK_COLOR, "portal", "dark_color", COLOR, false, "", NULL, 0, 0,
           "the same in a browser's dark mode; empty: portal.color"),
    OPTION(PORTAL_EXPLORER, "portal", "explorer", LINK, false, "", NULL, 0, 0,
           "this chain's block explorer, to which it links as URL/tx/HASH; empty: no links"),
    OPTION(PORTAL_L1_EXPLORER, "portal", "l1_explorer", LINK, false, "", NULL, 0, 0,
           "the same for L1"),

    TEXT(STORAGE_PATH, "storage", "path", "", "chain database; empty: HOME/data/chain.db"),
    CHOICE(STORAGE_FORM, "storage", "form", "keep", "keep log",
           "log: a database in rows is converted at the start, for a large state; keep: it stays "
           "in the form that it has"),
    CHOICE(STORAGE_SYNCHRONOUS, "storage", "synchronous", "full", "full normal",
           "normal, for followers only, may lose the newest blocks in a power cut; the sign guard "
           "is always full"),
    BYTES(STORAGE_MIN_FREE_BYTES, "storage", "min_free_bytes", "2147483648", 0, 64 * TIB,
          "below this much free disk the node stops writing and signing"),
    INTEGER(STORAGE_SNAPSHOT_BLOCKS, "storage", "snapshot_blocks", "1024", 0, 1000000000,
            "blocks between snapshots; a node twice that far behind fetches one; 0: neither make "
            "nor fetch them"),
    INTEGER(STORAGE_PRUNE, "storage", "prune", "0", 0, INT64_C(1) << 53,
            "newest blocks kept at least; 0: keep all"),
    BYTES(STORAGE_CACHE_BYTES, "storage", "cache_bytes", "268435456", INT64_C(1) << 20, TIB,
          "memory for the state; the rest is read from disk"),
    BOOLEAN(STORAGE_ARCHIVE, "storage", "archive", "false",
            "keep the state of every block from now on"),
    BOOLEAN(STORAGE_DROP_ARCHIVE, "storage", "drop_archive", "false",
            "without storage.archive: delete a state history, and start"),
    BOOLEAN(STORAGE_ADDRESS_INDEX, "storage", "address_index", "false",
            "index transactions by address, for Otterscan and the dashboard; they need the "
            "namespace ots"),

    CHOICE(PROVER_MODE, "prover", "mode", "auto", "auto cuda cpu off",
           "auto: a GPU if there is one, else the CPU; off: no proofs"),
    OPTION(PROVER_DEVICES, "prover", "devices", INTEGER, true, "0", NULL, 0, 255,
           "GPUs used; a process for each entry"),
    INTEGER(PROVER_IN_FLIGHT, "prover", "in_flight", "0", 0, 32,
            "concurrent proofs for each GPU; 0: its share of the cores, at most 16, and one for "
            "each 0.65 GiB beyond prover.mem_limit"),
    BYTES(PROVER_DEVICE_MEMORY, "prover", "device_memory", "0", 0, 64 * TIB,
          "a worker's memory on its GPU; 0: 13/16 of prover.mem_limit, and up to eight times that "
          "if a second worker still fits"),
    BYTES(PROVER_MEM_LIMIT, "prover", "mem_limit", "8589934592", 64 * MIB, 64 * TIB,
          "a worker's memory on the host; proofs need 3 GiB; `tandem "
          "settle` plans segments for its own value"),
    INTEGER(PROVER_PLAN_THREADS, "prover", "plan_threads", "0", 0, 1024,
            "threads that cut runs into segments; 0: one for each core, but at most one for each "
            "GiB of memory"),
    INTEGER(PROVER_BATCH_BLOCKS, "prover", "batch_blocks", "300", 1, 100000,
            "most blocks in one proof of several batches, on a chain that proves each at once"),
    TEXT(PROVER_QUEUE, "prover", "queue", "sqlite",
         "the job queue: \"sqlite\" or a postgresql:// address"),
    INTEGER(PROVER_RETRIES, "prover", "retries", "3", 0, 100, "further attempts at a failed job"),
    DURATION(PROVER_TAKEOVER_AFTER, "prover", "takeover_after", "10m", 0, 24 * HOUR,
             "time that each validator has to prove a batch before the next one does; those with "
             "workers go first"),
    INTEGER(PROVER_URGENT_PER_DAY, "prover", "urgent_per_day", "24", 0, 86400,
            "batches that end early, and proofs that begin at once, in a day of UTC: for "
            "withdrawals and forced transactions; fees that pay for a proof get at most half"),
    INTEGER(PROVER_MAX_LAG_BLOCKS, "prover", "max_lag_blocks", "86400", 0, 100000000,
            "unproven blocks at which no transactions are taken; 0: no limit"),
    /* A day of five million units a second. */
    INTEGER(PROVER_MAX_LAG_UNITS, "prover", "max_lag_units", "432000000000", 0, INT64_C(1) << 53,
            "unproven native units at which transactions wait; on a chain with a proving capacity, "
            "a value that is set can only lower the bound; 0: no limit of its own"),
    TEXT(PROVER_SETUP, "prover", "setup", "", "set-up file for pairing proofs"),
    BOOLEAN(PROVER_WRAP, "prover", "wrap", "true",
            "a worker makes pairing proofs, if it has their set-up"),
    DURATION(PROVER_WRAP_WAIT, "prover", "wrap_wait", "5m", SECOND, HOUR,
             "until a hash proof replaces a pairing proof that no worker begins"),

    TEXTS(L1_ENDPOINTS, "l1", "endpoints", "", "JSON-RPC URLs of L1; all of them are asked"),
    INTEGER(L1_QUORUM, "l1", "quorum", "0", 0, 16, "endpoints that must agree; 0: more than half"),
    CHOICE(L1_CONFIRMATIONS, "l1", "confirmations", "finalized", "finalized safe latest",
           "which L1 blocks count; latest is refused outside development chains"),
    GWEI(L1_MAX_FEE, "l1", "max_fee_gwei", "200", WEI_PER_GWEI / 1000, 1000000 * WEI_PER_GWEI,
         "most that a call pays per gas; new transactions wait above half of it"),
    GWEI(L1_MIN_TIP, "l1", "min_tip_gwei", "0.1", 0, 1000000 * WEI_PER_GWEI,
         "least priority fee per gas; more is paid when recent blocks took more"),
    GWEI(L1_DAILY_BUDGET, "l1", "daily_budget_gwei", "0", 0, 9000000000 * WEI_PER_GWEI,
         "fees that `tandem settle` spends in a day, unless L1's deadlines demand more; 0: no "
         "limit"),
    DURATION(L1_RESUBMIT_AFTER, "l1", "resubmit_after", "36s", SECOND, HOUR,
             "until a transaction that no block takes is sent again, or its fee raised"),
    DURATION(L1_MAX_HEAD_AGE, "l1", "max_head_age", "45s", 0, 24 * HOUR,
             "age of L1's newest block at which nothing is signed; 0s: no limit"),
    /* A transfer with a blob is 152,072 gas of both kinds; a blob's bytes as calldata, 33 times
       that. */
    INTEGER(L1_CANCEL_FEE_FACTOR, "l1", "cancel_fee_factor", "32", 1, 1000,
            "times max_fee_gwei that cancelling blobs may pay while a call waits; 1: never more"),
    INTEGER(L1_MAX_LAG_BLOCKS, "l1", "max_lag_blocks", "10800", 0, 100000000,
            "uncommitted blocks at which no transactions are taken; 0: no limit"),
    TEXT(L1_KEYSTORE, "l1", "keystore", "",
         "key file of the account that pays for L1; its own, not the validator's"),
    TEXT(L1_PASSWORD_FILE, "l1", "password_file", "",
         "file whose first line opens that key; empty: signer.password_file"),
    CHOICE(L1_DATA, "l1", "data", "auto", "auto blobs calldata",
           "how batch data reaches L1; auto: the cheaper way"),
    TEXT(L1_BENEFICIARY, "l1", "beneficiary", "",
         "address that this node's proofs pay; empty: the account of l1.keystore"),
    TEXTS(L1_BEACON, "l1", "beacon", "",
          "sources of blobs: URLs of beacon nodes, blob-archivers or Blobscan's API; a key may be "
          "in their userinfo, path or query"),

    TEXTS(DA_MEMBERS, "da", "members", "", "URLs of a validium's committee members"),
    DURATION(DA_FALLBACK_AFTER, "da", "fallback_after", "2m", SECOND, HOUR,
             "wait for the committee's signatures, then publish on L1"),
    SOCKET(DA_LISTEN, "da", "listen", "127.0.0.1:8647", "for `tandem da serve`: JSON-RPC"),

    SOCKET(TEE_ATTESTER, "tee", "attester", "",
           "the `tandem attest` that signs batches for the TEE factor"),
    SOCKET(TEE_LISTEN, "tee", "listen", "127.0.0.1:8648", "for `tandem attest`: HTTP"),
    TEXTS(
        TEE_QUOTES, "tee", "quotes", "",
        "for `tandem l1 verify`: quotes or PEM files with the certificates of admitted platforms"),

    INTEGER(UPGRADE_VERSION, "upgrade", "version", "0", 0, NODE_OPTION_VERSION_MAX,
            "newest protocol version that this validator votes to activate; 0: none.  Its proofs "
            "are of that version's guest as soon as L1 lists it"),
    INTEGER(UPGRADE_HEIGHT, "upgrade", "height", "0", 0, INT64_C(1) << 53,
            "height from which it votes to activate that version"),

    TEXT(SIGNER_KEYSTORE, "signer", "keystore", "",
         "the validator's key file; empty: keys/validator.json, or the only one in HOME/keys"),
    TEXT(SIGNER_PASSWORD_FILE, "signer", "password_file", "",
         "file of mode 0600 whose first line opens that key; empty: `tandem start` asks at a "
         "terminal"),
    TEXT(SIGNER_GUARD_DB, "signer", "guard_db", "",
         "the sign guard, on a local disk that honours syncs; empty: HOME/guard.db"),
    OPTION(SIGNER_REMOTE, "signer", "remote", PEER, false, "", NULL, 0, 0,
           "the `tandem signer` that holds the key; empty: the key is in this home"),
    BOOLEAN(SIGNER_YIELD, "signer", "yield", "true",
            "leave that signer to a standby after 10 s without a quorum of peers"),
    SOCKET(SIGNER_LISTEN, "signer", "listen", "127.0.0.1:30646",
           "for `tandem signer`: where nodes connect to"),
    OPTION(SIGNER_NODES, "signer", "nodes", ID, true, "", NULL, 0, 0,
           "for `tandem signer`: transport ids of the nodes that it signs for"),

    CHOICE(LOG_LEVEL, "log", "level", "info", "debug info warn error", "least level written"),
    CHOICE(LOG_FORMAT, "log", "format", "text", "text json",
           "form of a line; json: one object each"),
    TEXT(LOG_FILE, "log", "file", "",
         "of `tandem start` or `tandem signer`, reopened on SIGHUP; empty, and for other "
         "daemons: standard error"),
    BYTES(LOG_ROTATE_BYTES, "log", "rotate_bytes", "104857600", 0, TIB,
          "size at which the file is rotated, keeping FILE.1 to FILE.5; 0: never"),

    BOOLEAN(FAULT_ENABLED, "fault", "enabled", "false",
            "fault injection; refused outside development chains"),
};

const struct node_option_info *node_option_info(enum node_option option)
{
    TD_ASSERT(option < NODE_OPTIONS_COUNT);
    return &OPTIONS[option];
}
