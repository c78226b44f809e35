/* Codes of the node's warnings and errors, printed as Tnnnn (base/host/log.h).  An operator looks
 * them up in docs/reference/codes.md and monitors alarm on them, so a number keeps its meaning for
 * ever and stands for one message: a new message takes a new number.
 *
 *     10nn  why the node stops        12nn  disk         2nnn  peers (p2p/net_internal.h)
 *     11nn  what consensus reports    13nn  execution    3nnn  wallets
 *     4nnn  settlement                5nnn  proving      6nnn  the remote signer
 *
 * The lint gate `codes` holds code, this list and docs/reference/codes.md together. */
#pragma once

enum node_code {
    NODE_T_MEMORY = 1001,
    NODE_T_KEY = 1002,
    NODE_T_GUARD = 1003,
    NODE_T_TWO_QCS = 1004,
    NODE_T_TWO_FINALS = 1005,
    NODE_T_DOPPELGANGER = 1006,
    NODE_T_VERSION = 1007,
    NODE_T_UNKNOWN_VARIABLE = 1090,
    NODE_T_GENESIS_FLAW = 1091,
    NODE_T_COMPANION = 1092,
    NODE_T_DESCRIPTORS = 1093,

    NODE_T_EVIDENCE = 1101,
    NODE_T_PASSIVE = 1110,
    NODE_T_DIVERGED = 1111,
    NODE_T_ATTEST_SPLIT = 1112,
    NODE_T_CLOCK = 1113,
    NODE_T_GUARD_NEW = 1114,
    NODE_T_NO_BLOCKS = 1115,
    NODE_T_VERSION_PROPOSED = 1116,
    NODE_T_UPGRADE_BLOCKED = 1117,
    NODE_T_START_REFUSED = 1118,
    NODE_T_CLOCK_DOUBTED = 1119,
    NODE_T_SIGNER_AWAY = 1120,
    NODE_T_ABSENT = 1130,
    NODE_T_EVICTION_WRITE = 1131,
    NODE_T_ERA_BEHIND = 1140,
    NODE_T_READ_ONLY = 1141,

    NODE_T_WRITE = 1201,
    NODE_T_WRITE_STOP = 1202,
    NODE_T_WRITE_BEHIND = 1203,
    NODE_T_DISK_FULL = 1204,
    NODE_T_ROT = 1205,
    NODE_T_ROTTEN = 1206,
    NODE_T_PRUNE = 1207,
    NODE_T_HISTORY_GONE = 1208,

    NODE_T_EXECUTE = 1301,
    NODE_T_HEADER_GONE = 1302,
    NODE_T_STATE_FULL = 1304,

    NODE_T_L1_BLIND = 1401,
    NODE_T_L1_UNDONE = 1403,
    NODE_T_L1_UNREAD = 1404,
    NODE_T_L1_POSITION = 1405,
    NODE_T_SETTLE_HELD = 1406,
    NODE_T_L1_INBOX_FALSE = 1408,
    NODE_T_TX_REJECTED = 1410,
    NODE_T_SEND_UNANSWERED = 1411,
    NODE_T_SEND_FUNDS = 1412,
    NODE_T_SEND_FEE_CAP = 1413,
    NODE_T_SEND_MAX_FEE = 1414,
    NODE_T_SEND_TOO_LARGE = 1415,
    NODE_T_SEND_REJECTED = 1416,
    NODE_T_SEND_REVERTS = 1417,
    NODE_T_SEND_UNMINED = 1418,
    NODE_T_TX_REVERTED = 1419,
    NODE_T_BLOBS_REFUSED = 1425,
    NODE_T_CURSOR_MISSING = 1426,
    NODE_T_REWARD_WAITS = 1427,

    NODE_T_SETTLE_WAITS = 4001,
    NODE_T_SETTLE_STOPS = 4002,
    NODE_T_PLANNING_FAILED = 4003,
    NODE_T_JOB_FAILED = 4004,
    NODE_T_DA_FALLBACK = 4020,
    NODE_T_DA_REFUSED = 4021,
    NODE_T_DA_BEHIND = 4022,
    NODE_T_DA_REWOUND = 4023,
    NODE_T_DA_NO_SNAPSHOT = 4024,
    NODE_T_TEE_REFUSED = 4030,
    NODE_T_ESCAPE_FALSE = 4040,
    NODE_T_ESCAPE_UNCHECKED = 4041,
    NODE_T_RELAYER_WAITS = 4050,
    NODE_T_DELIVERY_FAILS = 4051,

    NODE_T_PROVER_FAILED = 5001,
    NODE_T_JOBS_AWAY = 5002,
    NODE_T_JOB_RETURNED = 5003,
    NODE_T_JOB_LOST = 5004,
    NODE_T_OLD_JOBS = 5005,
    NODE_T_FLEET_UNREAD = 5006,
    NODE_T_GPU_TROUBLE = 5101,
    NODE_T_GPU_LOST = 5102,

    NODE_T_SIGNER_STRANGER = 6001,
    NODE_T_SIGNER_REFUSED = 6002,
    NODE_T_SIGNER_WRITE = 6003,

    NODE_T_ADDRESS_UNTOLD = 2101,

    NODE_T_RPC_ACCEPT = 3301,
    NODE_T_RPC_SUBSCRIBERS = 3401,
    NODE_T_MEMPOOL_SAVE = 3501,
    NODE_T_MEMPOOL_LOAD = 3502,
};
