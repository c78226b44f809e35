#include "chain/genesis/reserved.h"

#include <string.h>

#include "base/core/assert.h"
#include "base/core/hex.h"
#include "chain/genesis/exit_code.h"
#include "executor/precompiles.h"

#define REVERT "5f5ffd" /* PUSH0 PUSH0 REVERT */
#define OP "420000000000000000000000000000000000"
#define LOW "000000000000000000000000000000000000"
#define SCROLL "530000000000000000000000000000000000"
#define TAIKO "167000000000000000000000000000000000"

/* The first match counts.  Those whose functions take ether have a predeploy.  Multicall3 is
 * missing on purpose: scripts give it tokens, and have it pass them on. */
static const struct node_reserved TABLE[] = {
    {OP "0016", "the OP Stack's message passer", NODE_RESERVED_EXIT, MESSAGE_PASSER_CODE},
    {OP "0010", "the OP Stack's standard bridge", NODE_RESERVED_EXIT, STANDARD_BRIDGE_CODE},
    {LOW "0064", "Arbitrum's ArbSys", NODE_RESERVED_EXIT, ARB_SYS_CODE},
    {LOW "800a", "ZKsync's base token", NODE_RESERVED_EXIT, BASE_TOKEN_CODE},
    {OP "0006", "the OP Stack's WETH", NODE_RESERVED_FOREIGN, REVERT},
    {OP "0007", "the OP Stack's messenger", NODE_RESERVED_FOREIGN, REVERT},
    {OP "0024", "the OP Stack's ether bridge between chains", NODE_RESERVED_FOREIGN, REVERT},
    {OP "000f", "the OP Stack's gas price oracle", NODE_RESERVED_KEEPS, GAS_PRICE_ORACLE_CODE},
    {OP "0", "a predeploy of the OP Stack", NODE_RESERVED_FOREIGN, NULL},
    {"deaddeaddeaddeaddeaddeaddeaddeaddead000", "a system address of the OP Stack",
     NODE_RESERVED_FOREIGN, NULL},
    {"5288c571fd7ad117bea99bf60fe0846c4e84f933", "Arbitrum's gateway router", NODE_RESERVED_FOREIGN,
     NULL},
    {"781e90f1c8fc4611c9b7497c3b47f99ef6969cbc", "Scroll's messenger", NODE_RESERVED_FOREIGN,
     REVERT},
    {"4c0926ff5252a435fd19e10ed15e5a249ba19d79", "Scroll's gateway router", NODE_RESERVED_FOREIGN,
     REVERT},
    {"6ea73e05adc79974b931123675ea8f78ffdacdf0", "Scroll's ether gateway", NODE_RESERVED_FOREIGN,
     REVERT},
    {SCROLL "0004", "Scroll's WETH", NODE_RESERVED_FOREIGN, REVERT},
    {SCROLL "000", "a predeploy of Scroll", NODE_RESERVED_FOREIGN, NULL},
    {"508ca82df566dcd1b0de8296e70a96332cd644ec", "Linea's message service", NODE_RESERVED_FOREIGN,
     REVERT},
    {"353012dc4a9a6cf55c941badc267f82004a8ceb9", "Linea's token bridge", NODE_RESERVED_FOREIGN,
     REVERT},
    {"2a3dd3eb832af982ec71669e178424b10dca2ede", "Polygon zkEVM's bridge", NODE_RESERVED_FOREIGN,
     REVERT},
    {TAIKO "0001", "Taiko's bridge", NODE_RESERVED_FOREIGN, REVERT},
    {TAIKO "0002", "Taiko's token vault", NODE_RESERVED_FOREIGN, REVERT},
    {TAIKO "000", "a predeploy of Taiko", NODE_RESERVED_FOREIGN, NULL},
    {LOW "8001", "the system bridge", NODE_RESERVED_SYSTEM, NULL},
    {LOW "8002", "the system messenger", NODE_RESERVED_SYSTEM, NULL},
    {LOW "8003", "the system contract of the validators", NODE_RESERVED_SYSTEM, NULL},
    {LOW "8004", "the factory of off-chain contracts", NODE_RESERVED_TOOL, NULL},
    {LOW "8005", "the recipient of envelopes", NODE_RESERVED_KEEPS, NULL},
    {"0000f90827f1c53a10cb7a02335b175320002935", "the contract of block hashes",
     NODE_RESERVED_KEEPS, NULL},
    {"4e59b44847b379578588920ca78fbf26c0b4956c", "the CREATE2 deployer", NODE_RESERVED_TOOL, NULL},
};
#define TABLE_END (TABLE + sizeof TABLE / sizeof TABLE[0])

const struct node_reserved *node_reserved_of(const struct td_addr *addr)
{
    static const struct node_reserved PRECOMPILE = {"", "a precompile", NODE_RESERVED_KEEPS, NULL};
    char text[TD_ADDR_TEXT_BYTES];
    if (exec_precompile_index(addr, 1) != 0)
        return &PRECOMPILE;
    const enum td_error encoded =
        td_hex_encode(text, sizeof text, TD_HEX_BARE, addr->b, TD_ADDR_BYTES);
    TD_ASSERT(encoded == TD_OK);
    for (const struct node_reserved *r = TABLE; r < TABLE_END; r++)
        if (r->prefix[0] == text[0] && strncmp(r->prefix, text, strlen(r->prefix)) == 0)
            return r;
    return NULL;
}

uint32_t node_predeploys_put(struct node_genesis_account out[NODE_PREDEPLOYS_MAX],
                             struct node_predeploys *storage)
{
    uint32_t count = 0;
    size_t used = 0;
    for (const struct node_reserved *r = TABLE; r < TABLE_END; r++) {
        if (r->code == NULL)
            continue;
        TD_ASSERT(count < NODE_PREDEPLOYS_MAX);
        struct node_genesis_account *a = &out[count++];
        uint8_t *code = storage->code + used;
        *a = (struct node_genesis_account){.nonce = 1, .code.ptr = code}; /* EIP-161 */
        enum td_error decoded = td_hex_decode_fixed(a->addr.b, TD_ADDR_BYTES, TD_HEX_BARE,
                                                    r->prefix, strlen(r->prefix));
        TD_ASSERT(decoded == TD_OK);
        decoded = td_hex_decode(code, sizeof storage->code - used, &a->code.len, TD_HEX_BARE,
                                r->code, strlen(r->code));
        TD_ASSERT(decoded == TD_OK);
        used += a->code.len;
    }
    return count;
}

bool node_predeploy_is(const struct node_genesis_account *account)
{
    const struct node_reserved *r = account->code.len > 0 ? node_reserved_of(&account->addr) : NULL;
    return r != NULL && r->code != NULL;
}
