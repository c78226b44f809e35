/* Other rollups' withdrawals, and value that nobody could get back: in blocks and over JSON-RPC. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "base/core/hex.h"
#include "chain/twin/twin.h"
#include "executor/volition.h"
#include "l1/calls/loss.h"
#include "l1/calls/order.h"
#include "node/rpc/rpc_internal.h"
#include "tests/node/rpc_fake.h"

/* Addresses and words are hex without leading zeros. */
#define PASSER "4200000000000000000000000000000000000016"
#define STANDARD "4200000000000000000000000000000000000010"
#define ORACLE "420000000000000000000000000000000000000f"
#define OP_ETHER "deaddeaddeaddeaddeaddeaddeaddeaddead0000"
#define SENDER "7e5f4552091a69125d5dfcb7b8c2659029395bdf" /* account 0 */
#define FRIEND "f100000000000000000000000000000000000001"
#define TOKEN "ab00000000000000000000000000000000000001"
#define CHAIN "c000000000000000000000000000000000000000"
#define BRIDGE "b1000000000000000000000000000000000000ff"
#define ALIAS "c211000000000000000000000000000000001210"
#define TIMELOCK "7100000000000000000000000000000000000000"
#define L2_BRIDGE "b200000000000000000000000000000000000000"
#define ADVANCE "ad00000000000000000000000000000000000000"
#define LOCKBOX "1c00000000000000000000000000000000000000"
/* By `cast compute-address`: what L2_BRIDGE creates with nonces 1 and 2; what SENDER does with 0.
 */
#define TEMPLATE "e51cd166864fa861831f53b2d9171807d9abb0a4"
#define GATEWAY "f313acd56dc11e8b21d8e789493b0d9aa1744a85"
#define CREATED "f2e246bb76df876cef8b38ae84130f4f55de395b"
/* By CREATE2: the twins of ether, and of what L2_BRIDGE makes of TOKEN. */
#define ETHER_TWIN "dae3039f386ff158ddad2fe89584563662f3c6f7"
#define TOKEN_TWIN "e8bcbb5929a6e000b948f5e19c847a817aca987e"

#define SEND "send(uint64,address,address,uint256,bytes,uint64)"
#define INITIATE "initiateWithdrawal(address,uint256,bytes)"
#define WITHDRAW_TO "withdrawTo(address,address,uint256,uint32,bytes)"
#define TRANSFER "transfer(address,uint256)"
#define COUNT(table) (sizeof(table) / sizeof(table)[0])

struct row {
    const char *to;
    uint64_t wei;
    const char *function, *words[7];
    const char *expected; /* a recipient, or part of a refusal; NULL: it is taken */
};

static struct rpc_world w;

static void put_padded(uint8_t *out, size_t len, const char *hex)
{
    char text[65];
    memset(text, '0', 2 * len);
    memcpy(text + 2 * len - strlen(hex), hex, strlen(hex) + 1);
    cr_assert_eq(td_hex_decode_fixed(out, len, TD_HEX_BARE, text, 2 * len), TD_OK);
}

static struct td_addr address(const char *hex)
{
    struct td_addr a;
    put_padded(a.b, sizeof a.b, hex);
    return a;
}

static void get_contracts(void *ctx, struct node_l1_contracts *out)
{
    (void)ctx;
    *out = (struct node_l1_contracts){.bridge = address(BRIDGE),
                                      .timelock = address(TIMELOCK),
                                      .l2_bridge = address(L2_BRIDGE),
                                      .advance = address(ADVANCE),
                                      .lockbox = address(LOCKBOX)};
}

static void open_old(void)
{
    static const struct node_shell_l1 L1 = {.contracts = get_contracts};
    genesis_version = 2;
    rpc_world_open(&w, NULL);
    w.rpc->backend.l1 = &L1;
}

static void open_new(void)
{
    genesis_predeploys = true;
    open_old();
}

static void end(void)
{
    rpc_world_close(&w);
    rpc_fake_forget();
}

TestSuite(old_chain, .init = open_old, .fini = end);
TestSuite(new_chain, .init = open_new, .fini = end);

/* Its data is valid until the next. */
static struct exec_tx tx_of(const struct row *r)
{
    static uint8_t data[4 + 32 * COUNT(r->words)];
    size_t len = 0;
    if (r->function != NULL) {
        struct td_hash hash;
        td_keccak256(&hash, r->function, strlen(r->function));
        memcpy(data, hash.b, len = 4);
    }
    for (size_t i = 0; i < COUNT(r->words) && r->words[i] != NULL; i++, len += 32)
        put_padded(data + len, 32, r->words[i]);
    return (struct exec_tx){.gas_limit = 200000,
                            .to = address(r->to),
                            .value = exec_u256_of(r->wei),
                            .data = td_bytes_of(data, len)};
}

static const char *simulate(const char *method, const struct row *r, const char *overrides)
{
    const struct exec_tx tx = tx_of(r);
    return rpc_call(&w, 0, method,
                    "{\"from\":\"0x" SENDER
                    "\",\"to\":\"%s\",\"value\":\"0x%llx\",\"data\":\"%s\"},"
                    "\"latest\",{%s}",
                    rpc_hex(tx.to.b, TD_ADDR_BYTES), (unsigned long long)r->wei,
                    rpc_hex(tx.data.ptr, tx.data.len), overrides);
}

/* Into the next block, past the mempool. */
static struct td_hash put(const struct row *r)
{
    struct exec_tx tx = tx_of(r);
    tx.nonce = w.bed.nonces[0]++;
    return bed_send(&w.bed, 0, &tx);
}

static const char *ask_about(const char *method, struct td_hash hash)
{
    return rpc_call(&w, 0, method, "\"%s\"", rpc_hex(hash.b, TD_HASH_BYTES));
}

#define EXPECT_IN(text, part)                                                                      \
    do {                                                                                           \
        const char *text_ = text;                                                                  \
        cr_expect_not_null(strstr(text_, part), "%s lacks %s", text_, part);                       \
    } while (0)

/* What is taken also runs, and its hash is returned. */
static struct td_hash expect_verdict(const struct row *r, const char *refusal)
{
    static const char *const SENDS[] = {"eth_sendRawTransaction", "eth_sendRawTransactionSync"};
    const struct td_hash hash = put(r);
    const struct td_bytes raw = w.bed.entries[w.bed.count - 1u];
    if (refusal == NULL) {
        const char *estimate = simulate("eth_estimateGas", r, "");
        cr_expect_eq(estimate[0], '"', "%s: %s", r->to, estimate);
        const char *sent = rpc_call(&w, 0, SENDS[0], "\"%s\"", rpc_hex(raw.ptr, raw.len));
        cr_expect_eq(sent[0], '"', "%s: %s", r->to, sent);
        rpc_world_block(&w);
        return hash;
    }
    EXPECT_IN(simulate("eth_estimateGas", r, ""), refusal);
    EXPECT_IN(simulate("tandem_estimateFee", r, ""), "execution reverted: would be lost: 0x");
    for (size_t i = 0; i < COUNT(SENDS); i++) {
        const char *sent =
            rpc_call(&w, 0, SENDS[i], "\"%s\"%s", rpc_hex(raw.ptr, raw.len), i == 0 ? "" : ",1");
        cr_assert_not_null(strstr(sent, refusal), "%s: %s", r->to, sent);
    }
    w.bed.count--;
    w.bed.nonces[0]--;
    return hash;
}

static void expect_verdicts(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++)
        (void)expect_verdict(&rows[i], rows[i].expected);
}

static void create(const char *runtime)
{
    uint8_t init[80] = {0x60, (uint8_t)(strlen(runtime) / 2), 0x80, 0x60, 9, 0x5f, 0x39, 0x5f,
                        0xf3};
    cr_assert_eq(td_hex_decode_fixed(init + 9, init[1], TD_HEX_BARE, runtime, strlen(runtime)),
                 TD_OK);
    (void)bed_create(&w.bed, 0, td_bytes_of(init, 9u + init[1]));
    rpc_world_block(&w);
}

/* Passes its value on to the address in the word behind the selector, and fails if that does. */
#define FORWARDER                                                                                  \
    "5f5f5f5f346004355af1601057"                                                                   \
    "5f5ffd5b"

/* ---- withdrawals */

static const struct row WITHDRAWALS[] = {
    {PASSER, 7, INITIATE, {FRIEND, "5208", "60", "0"}, FRIEND},
    {PASSER, 7, NULL, {NULL}, SENDER},
    {STANDARD, 7, NULL, {NULL}, SENDER},
    {STANDARD, 7, "bridgeETH(uint32,bytes)", {"0", "40", "1", "0"}, SENDER},
    {STANDARD, 7, "bridgeETHTo(address,uint32,bytes)", {FRIEND, "0", "60", "0"}, FRIEND},
    {STANDARD,
     7,
     "withdraw(address,uint256,uint32,bytes)",
     {OP_ETHER, "7", "0", "80", "0"},
     SENDER},
    {STANDARD, 7, WITHDRAW_TO, {OP_ETHER, FRIEND, "7", "0", "a0", "0"}, FRIEND},
    {"64", 7, "withdrawEth(address)", {FRIEND}, FRIEND},
    {"64", 7, "sendTxToL1(address,bytes)", {FRIEND, "40", "0"}, FRIEND},
    {"800a", 7, "withdraw(address)", {FRIEND}, FRIEND},
};

/* Payable functions elsewhere, without a meaning here. */
static const char *const FOREIGN[] = {
    "4200000000000000000000000000000000000006", "4200000000000000000000000000000000000007",
    "4200000000000000000000000000000000000024", "781e90f1c8Fc4611c9b7497C3B47F99Ef6969CbC",
    "4C0926FF5252A435FD19e10ED15e5a249Ba19d79", "6EA73e05AdC79974B931123675ea8F78FfdacDF0",
    "5300000000000000000000000000000000000004", "508Ca82Df566dCD1B0DE8296e70a96332cD644ec",
    "353012dc4a9A6cF55c941bADC267f82004A8ceB9", "2a3DD3EB832aF982ec71669E178424b10Dca2EDe",
    "1670000000000000000000000000000000000001", "1670000000000000000000000000000000000002"};

Test(new_chain, other_rollups_withdrawals_are_withdrawals)
{
    for (size_t i = 0; i < COUNT(WITHDRAWALS); i++) {
        char paid[128];
        const struct td_addr to = address(WITHDRAWALS[i].to);
        const struct td_hash hash = expect_verdict(&WITHDRAWALS[i], NULL);
        (void)snprintf(paid, sizeof paid, "\"type\":\"ether\",\"to\":\"0x%s\",\"amount\":\"0x7\"",
                       WITHDRAWALS[i].expected);
        EXPECT_IN(ask_about("tandem_getWithdrawal", hash), paid);
        cr_expect_str_eq(
            rpc_call(&w, 0, "eth_getBalance", "\"%s\",\"latest\"", rpc_hex(to.b, sizeof to.b)),
            "\"0x0\"");
    }
}

Test(new_chain, what_cannot_withdraw_reverts)
{
    static const struct row ROWS[] = {
        {PASSER, 7, INITIATE, {FRIEND, "5208", "60", "1", "0"}, "withdrawals cannot call L1"},
        {"64", 7, "sendTxToL1(address,bytes)", {FRIEND, "40", "1", "0"}, "cannot call L1"},
        {PASSER, 7, INITIATE, {"0", "5208", "60", "0"}, "the recipient on L1 is zero"},
        {STANDARD, 7, WITHDRAW_TO, {OP_ETHER, FRIEND, "8", "0", "a0", "0"}, "is not the value"},
        {STANDARD, 7, WITHDRAW_TO, {TOKEN, FRIEND, "7", "0", "a0", "0"}, "only ether"},
        {STANDARD, 0, "bridgeERC20(address,address,uint256,uint32,bytes)", {TOKEN}, "only ether"},
        {CREATED, 7, "pay(address)", {PASSER}, "reverted"},
        {"64", 7, NULL, {NULL}, "reverted"},
        {"800a", 7, NULL, {NULL}, "reverted"},
    };
    create(FORWARDER);
    for (size_t i = 0; i < COUNT(ROWS); i++)
        EXPECT_IN(simulate("eth_call", &ROWS[i], ""), ROWS[i].expected);
    for (size_t i = 0; i < COUNT(FOREIGN); i++) {
        const struct row row = {.to = FOREIGN[i], .wei = 7};
        EXPECT_IN(simulate("eth_call", &row, ""), "reverted");
        (void)expect_verdict(&row, "tandem bridge withdraw");
    }
}

Test(new_chain, an_account_with_delegated_code_may_leave_out_the_recipient)
{
    const struct row row = {CREATED, 7, "pay(address)", {PASSER}, NULL};
    cr_expect_str_eq(simulate("eth_call", &row,
                              "\"0x" CREATED "\":{\"code\":\"0xef0100" FRIEND "\"},"
                              "\"0x" FRIEND "\":{\"code\":\"0x" FORWARDER "\"}"),
                     "\"0x\"");
}

/* Its sender may be an alias, which nobody owns on L1. */
Test(new_chain, a_request_from_l1_must_name_the_recipient)
{
    uint8_t entry[EXEC_INBOX_HEADER_BYTES];
    const struct td_addr sender = address(ALIAS), to = address(PASSER);
    struct exec_inbox_op op;
    struct node_executed e;
    struct td_writer out;
    struct td_hash hash;
    td_writer_init(&out, entry, sizeof entry);
    td_put_u8(&out, EXEC_TX_DEPOSIT);
    td_put_u64(&out, 0);
    td_put_u8(&out, EXEC_INBOX_REFUNDABLE);
    td_put_addr(&out, &sender);
    td_put_addr(&out, &to);
    td_put_hash(&out, &(struct td_hash){{[31] = 7}});
    td_put_u64(&out, 200000);
    td_put_u64(&out, 1);
    cr_assert_eq(exec_inbox_decode(&op, td_bytes_of(entry, sizeof entry)), TD_OK);
    exec_inbox_hash(&hash, &op, w.bed.genesis->chain_id);
    bed_entry(&w.bed, td_bytes_of(entry, sizeof entry));
    bed_block(&w.bed, false);
    w.bed.header.origin.deposit_count = w.bed.header.origin.number = 1;
    bft_header_hash(&w.bed.hash, &w.bed.header);
    cr_assert_eq(bed_execute(&w.bed, &e), TD_OK, "%s", node_chain_why(w.bed.chain));
    bed_commit(&w.bed, &e);
    w.heads.latest = e.height;
    node_executed_free(&e);
    EXPECT_IN(ask_about("tandem_getWithdrawal", hash), "\"type\":\"refund\"");
}

Test(new_chain, a_withdrawal_needs_somebody_on_l1)
{
    static const struct row ROWS[] = {
        {"8001", 7, "withdraw(address)", {"0"}, "the zero address"},
        {"8001", 7, "withdraw(address)", {CHAIN}, "the chain's contract on L1"},
        {"8001", 7, "withdraw(address)", {TIMELOCK}, NULL},
        {PASSER, 7, INITIATE, {PASSER, "5208", "60", "0"}, "message passer. Name a recipient"},
        {STANDARD, 7, "bridgeETHTo(address,uint32,bytes)", {BRIDGE}, "the bridge on L1"},
        {STANDARD, 7, WITHDRAW_TO, {OP_ETHER, BRIDGE}, "the bridge on L1"},
        {"64", 7, "withdrawEth(address)", {BRIDGE}, "the bridge on L1"},
        {"64", 7, "sendTxToL1(address,bytes)", {"4"}, "a precompile"},
        {L2_BRIDGE, 0, "withdraw(address,address,uint256)", {TOKEN, BRIDGE}, "the bridge on L1"},
    };
    const struct row native = {"8001", 7, "withdraw(address)", {FRIEND}, NULL};
    expect_verdicts(ROWS, COUNT(ROWS));
    w.bed.genesis->contract = address("0");
    (void)expect_verdict(&WITHDRAWALS[0], "this chain has no L1");
    cr_expect_eq(simulate("eth_estimateGas", &native, "")[0], '"', "on a development chain");
    w.bed.genesis->development = false;
    (void)expect_verdict(&native, "this chain has no L1");
}

Test(old_chain, other_rollups_withdrawals_are_refused_but_valid_in_blocks)
{
    for (size_t i = 0; i < COUNT(WITHDRAWALS); i++)
        (void)expect_verdict(&WITHDRAWALS[i], "use `tandem bridge withdraw`");
    for (size_t i = 0; i < COUNT(FOREIGN); i++)
        (void)expect_verdict(&(struct row){.to = FOREIGN[i], .function = "f()"}, "would be lost");
    cr_expect_str_eq(simulate("eth_call", &WITHDRAWALS[0], ""), "\"0x\"");
    cr_expect_eq(simulate("eth_estimateGas", &WITHDRAWALS[0],
                          "\"0x" PASSER "\":{\"code\":\"0x5b5b5b00\"}")[0],
                 '"', "with a contract there");
    const struct td_hash hash = put(&WITHDRAWALS[0]);
    rpc_world_block(&w);
    EXPECT_IN(ask_about("eth_getTransactionReceipt", hash), "\"status\":\"0x1\"");
}

/* ---- plain transfers */

Test(old_chain, ether_for_nobody_is_refused)
{
    static const struct row ROWS[] = {
        {"1", 7, NULL, {NULL}, "a precompile"},
        {"100", 7, NULL, {NULL}, "a precompile"},
        {"4", 0, "f()", {NULL}, NULL},
        {"8001", 7, NULL, {NULL}, "with withdraw(address)"},
        {"8002", 7, NULL, {NULL}, "the system messenger"},
        {"8004", 7, NULL, {NULL}, "the factory of off-chain contracts"},
        {"8005", 7, NULL, {NULL}, "the recipient of envelopes"},
        {"8005", 0, "f()", {NULL}, NULL},
        {"f90827f1c53a10cb7a02335b175320002935", 7, NULL, {"0"}, "block hashes"},
        {"4e59b44847b379578588920ca78fbf26c0b4956c", 7, NULL, {NULL}, "CREATE2"},
        {"4200000000000000000000000000000000000011", 7, NULL, {NULL}, "a predeploy of the OP"},
        {OP_ETHER, 7, NULL, {NULL}, "a system address of the OP"},
        {PASSER, 0, NULL, {NULL}, NULL},
        {CHAIN, 7, NULL, {NULL}, "use `tandem bridge deposit`"},
        {BRIDGE, 7, NULL, {NULL}, "the bridge on L1"},
        {TIMELOCK, 7, NULL, {NULL}, "the timelock on L1"},
        {ALIAS, 7, NULL, {NULL}, "the alias"},
        {L2_BRIDGE, 7, NULL, {NULL}, "the L2 bridge"},
        {GATEWAY, 7, NULL, {NULL}, "gateway"},
        {"0", 7, NULL, {NULL}, NULL},
        {"dead", 7, NULL, {NULL}, NULL},
        {"12", 7, NULL, {NULL}, NULL},
        {FRIEND, 7, "memo()", {NULL}, NULL},
    };
    expect_verdicts(ROWS, COUNT(ROWS));
}

Test(old_chain, a_contract_of_its_own_at_an_address_of_version_3_takes_value)
{
#define CODE_AT(end) "\"0x000000000000000000000000000000000000" end "\":{\"code\":\"0x"
    static const struct row ROWS[] = {{TOKEN, 0, TRANSFER, {"8004", "7"}, NULL},
                                      {TOKEN, 0, TRANSFER, {"8005", "7"}, NULL},
                                      {"8004", 7, NULL, {NULL}, NULL},
                                      {"8005", 7, NULL, {NULL}, NULL}};
    for (size_t i = 0; i < COUNT(ROWS); i++) {
        const char *estimate =
            simulate("eth_estimateGas", &ROWS[i],
                     CODE_AT("8004") "5b5b5b00\"}," CODE_AT("8005") "5b5b5b00\"}");
        cr_expect_eq(estimate[0], '"', "row %zu: %s", i, estimate);
    }
    char factory[256];
    (void)snprintf(factory, sizeof factory, CODE_AT("8004") "%s\"}",
                   rpc_hex(EXEC_OFF_FACTORY_CODE, sizeof EXEC_OFF_FACTORY_CODE) + 2);
    EXPECT_IN(simulate("eth_estimateGas", &ROWS[0], factory), "factory of off-chain contracts");
}

Test(new_chain, tokens_for_nobody_are_refused)
{
    static const struct row ROWS[] = {
        {TOKEN, 0, TRANSFER, {PASSER, "7"}, "message passer"},
        {TOKEN, 0, TRANSFER, {"8001", "7"}, "the system bridge"},
        {TOKEN, 0, TRANSFER, {BRIDGE, "7"}, "the bridge on L1"},
        {TOKEN, 0, TRANSFER, {CREATED, "7"}, "a bridged token"},
        {TOKEN, 0, "transferFrom(address,address,uint256)", {SENDER, L2_BRIDGE}, "the L2 bridge"},
        {TOKEN, 0, "safeTransferFrom(address,address,uint256)", {SENDER, "1"}, "a precompile"},
        {TOKEN, 0, "safeTransferFrom(address,address,uint256,bytes)", {SENDER, "1"}, "precompile"},
        {TOKEN, 0, "safeTransferFrom(address,address,uint256,uint256,bytes)", {"0", "1"}, "precom"},
        {TOKEN,
         0,
         "safeBatchTransferFrom(address,address,uint256[],uint256[],bytes)",
         {SENDER, GATEWAY},
         "gateway"},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, L2_BRIDGE}, "the L2 bridge"},
        {TOKEN, 0, TRANSFER, {FRIEND, "7"}, NULL},
        {TOKEN, 0, TRANSFER, {TOKEN, "7"}, NULL},
        {TOKEN, 0, TRANSFER, {"ca11bde05977b3631167028862be2a173976ca11", "7"}, NULL},
        {TOKEN, 0, TRANSFER, {"0", "7"}, NULL},
        {TOKEN, 0, TRANSFER, {NULL}, NULL},
        {TOKEN, 0, "approve(address,uint256)", {L2_BRIDGE, "7"}, NULL},
    };
    create("363d3d373d3d3d363d73" TEMPLATE "5af43d82803e903d91602b57fd5bf3");
    expect_verdicts(ROWS, COUNT(ROWS));
}

Test(old_chain, no_bridge_credits_a_twin)
{
    static const struct row ROWS[] = {
        {L2_BRIDGE, 0, SEND, {"2", "0", ETHER_TWIN, "7", "c0", "1", "0"}, "ether's off-chain twin"},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, ETHER_TWIN, "7", "c0", "1", "0"}, "ether's off-chain"},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, TOKEN_TWIN, "7", "c0", "1", "0"}, "token's off-chain"},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, FRIEND, "7", "c0", "1", "0"}, NULL},
        {L2_BRIDGE, 0, "withdraw(address,address,uint256)", {TOKEN, TOKEN_TWIN, "7"}, "token's"},
        {"8001", 7, "withdraw(address)", {ETHER_TWIN}, "ether's off-chain twin"},
        {ETHER_TWIN, 7, NULL, {NULL}, "does not exist yet"},
        {TOKEN, 0, TRANSFER, {ETHER_TWIN, "7"}, "ether's off-chain twin"},
        /* This moves ether back on chain. */
        {ETHER_TWIN, 0, TRANSFER, {ETHER_TWIN, "7"}, NULL},
    };
    /* Logs TransferSent(0, 0, 0, the word behind the selector). */
    static const char LOGGER[] = "\"0x" L2_BRIDGE "\":{\"code\":\"0x6004355f525f5f5f7f"
                                 "e7ad302c5998cfb19f3d5287aaade969917e249d97460e3a173ec68bba7d1bc5"
                                 "60805fa4\"}";
    struct row inner = {L2_BRIDGE, 0, "f(address)", {ETHER_TWIN}, NULL};
    expect_verdicts(ROWS, COUNT(ROWS));
    EXPECT_IN(simulate("eth_estimateGas", &inner, LOGGER), "ether's off-chain twin");
    inner.words[0] = FRIEND;
    cr_expect_eq(simulate("eth_estimateGas", &inner, LOGGER)[0], '"');
}

Test(old_chain, a_twin_takes_ether_once_it_exists_and_no_plain_transfer_of_its_token)
{
    const struct row payment = {.to = ETHER_TWIN, .wei = 7};
    const struct td_addr l2_bridge = address(L2_BRIDGE), on_l1 = address(TOKEN);
    const struct td_addr token = node_l1_bridged_token(&l2_bridge, &on_l1);
    const struct row transfer = {
        rpc_hex(token.b, TD_ADDR_BYTES) + 2, 0, TRANSFER, {TOKEN_TWIN, "7"}, NULL};
    cr_expect_eq(simulate("eth_estimateGas", &payment,
                          "\"0x" ETHER_TWIN "\":{\"code\":\"0x5b5b5b5b5b5b5b5b\"}")[0],
                 '"');
    expect_verdict(&transfer, "the token's off-chain twin");
}

Test(old_chain, a_twin_that_exists_takes_no_other_token)
{
    static char text[2u * NODE_TWIN_CREATION_BYTES_MAX + 100u];
    static struct node_twin twin;
    const struct td_addr l2_bridge = address(L2_BRIDGE), on_l1 = address(TOKEN);
    const struct td_addr token = node_l1_bridged_token(&l2_bridge, &on_l1);
    const struct row rows[] = {
        {FRIEND, 0, TRANSFER, {TOKEN_TWIN, "7"}, "a token's off-chain twin"},
        {L2_BRIDGE, 0, SEND, {"2", FRIEND, TOKEN_TWIN, "7", "c0", "1", "0"}, "a token's off-chain"},
        {"8001", 7, "withdraw(address)", {TOKEN_TWIN}, "a token's off-chain twin"}};
    node_twin_of(&twin, &token);
    cr_assert_eq(td_hex_encode(text, sizeof text, TD_HEX_PREFIXED, twin.creation + 32,
                               twin.creation_len - 32u),
                 TD_OK);
    const char *code = rpc_call(&w, 0, "eth_call", "{\"data\":\"%s\"}", text);
    snprintf(text, sizeof text, "\"0x" TOKEN_TWIN "\":{\"code\":%s}", code);
    for (size_t i = 0; i < COUNT(rows); i++)
        EXPECT_IN(simulate("eth_estimateGas", &rows[i], text), rows[i].expected);
}

Test(old_chain, only_a_creation_or_a_development_chain_does_without_a_chain_id)
{
    for (uint32_t i = 0; i < 4; i++) {
        const bool development = i % 2 == 1, creates = i >= 2;
        struct exec_tx tx = {.nonce = i,
                             .gas_limit = 100000,
                             .fee_cap = exec_u256_of(3000000000),
                             .tip_cap = exec_u256_of(3000000000),
                             .is_create = creates,
                             .to = address(FRIEND)};
        struct td_secp_key key;
        struct td_bytes raw;
        genesis_key(w.bed.wallet.secp, &key, 0);
        cr_assert_eq(node_ledger_sign(&w.bed.wallet, &tx, &key), TD_OK);
        cr_assert_eq(node_ledger_encode(&w.bed.wallet, &raw, &tx), TD_OK);
        w.bed.genesis->development = development;
        EXPECT_IN(rpc_call(&w, 0, "eth_sendRawTransaction", "\"%s\"", rpc_hex(raw.ptr, raw.len)),
                  development || creates ? "\"0x" : "only replay-protected");
    }
}

#define HEAD_BYTES 141u /* of a transfer (Transfer.sol) */

/* Writes a transfer of 7, with the message of `order` unless that is NULL. */
static struct td_bytes transfer_of(uint8_t out[HEAD_BYTES + NODE_ORDER_MESSAGE_BYTES],
                                   const char *token, const char *to, const struct abi_order *order)
{
    memset(out, 0, HEAD_BYTES);
    out[0] = 4;
    out[60] = 7;
    put_padded(out + 9, TD_ADDR_BYTES, token);
    put_padded(out + 113, TD_ADDR_BYTES, to);
    if (order != NULL)
        node_order_message(out + HEAD_BYTES, order);
    return td_bytes_of(out, HEAD_BYTES + (order != NULL ? NODE_ORDER_MESSAGE_BYTES : 0));
}

static struct td_writer calldata(void)
{
    static uint8_t data[1200];
    return (struct td_writer){.ptr = data, .cap = sizeof data};
}

static const char *estimate(const char *to, unsigned wei, const struct td_writer *data,
                            const char *overrides)
{
    char hex[2500];
    cr_assert_eq(data->err, TD_OK);
    cr_assert_eq(td_hex_encode(hex, sizeof hex, TD_HEX_PREFIXED, data->ptr, data->len), TD_OK);
    return rpc_call(&w, 0, "eth_estimateGas",
                    "{\"from\":\"0x" SENDER
                    "\",\"to\":\"0x%s\",\"value\":\"0x%x\",\"data\":\"%s\"},"
                    "\"latest\",{%s}",
                    to, wei, hex, overrides);
}

/* `order` and `redirect` may be NULL. */
static const char *estimate_delivery(const char *token, const char *to,
                                     const struct abi_order *order, const char *redirect)
{
    uint8_t payload[HEAD_BYTES + NODE_ORDER_MESSAGE_BYTES];
    const struct abi_message m = {.payload = transfer_of(payload, token, to, order)};
    struct td_writer out = calldata();
    if (redirect == NULL)
        abi_l2_bridge_deliver(&out, m);
    else
        abi_l2_bridge_deliver_to(&out, m, address(redirect));
    return estimate(L2_BRIDGE, 0, &out, "");
}

Test(old_chain, a_transfer_is_not_delivered_to_a_twin)
{
    EXPECT_IN(estimate_delivery("0", ETHER_TWIN, NULL, NULL), "ether's off-chain twin");
    EXPECT_IN(estimate_delivery(TOKEN, TOKEN_TWIN, NULL, NULL), "token's off-chain twin");
    EXPECT_IN(estimate_delivery(TOKEN, FRIEND, NULL, TOKEN_TWIN), "token's off-chain twin");
    cr_expect_eq(estimate_delivery(TOKEN, FRIEND, NULL, NULL)[0], '"');
}

Test(old_chain, an_estimate_sees_where_contracts_withdraw)
{
    /* Passes its calldata and value on to 0x8001. */
    static const char WALLET[] = "\"0x" CREATED "\":{\"code\":\"0x365f5f375f5f365f346180015af1\"}";
    /* Logs TokenWithdrawal(0, 0, the word behind the selector). */
    static const char LOGGER[] = "\"0x" L2_BRIDGE "\":{\"code\":\"0x6004355f5f7f"
                                 "297c89b9493cedd61609c95723ac93bda70d8d00a3ceebe187ba836db2d84045"
                                 "5f5fa4\"}";
    struct row ether = {CREATED, 7, "withdraw(address)", {BRIDGE}, NULL};
    struct row token = {L2_BRIDGE, 0, "f(address)", {BRIDGE}, NULL};
    EXPECT_IN(simulate("eth_estimateGas", &ether, WALLET), "the bridge on L1");
    EXPECT_IN(simulate("eth_estimateGas", &token, LOGGER), "the bridge on L1");
    ether.words[0] = token.words[0] = FRIEND;
    cr_expect_eq(simulate("eth_estimateGas", &ether, WALLET)[0], '"');
    cr_expect_eq(simulate("eth_estimateGas", &token, LOGGER)[0], '"');
}

Test(old_chain, tokens_may_go_to_a_contract_at_a_listed_address)
{
    const struct row row = {
        TOKEN, 0, TRANSFER, {"4200000000000000000000000000000000000011", "7"}, NULL};
    cr_expect_eq(
        simulate("eth_estimateGas", &row,
                 "\"0x4200000000000000000000000000000000000011\":{\"code\":\"0x5b5b5b00\"}")[0],
        '"');
    /* A constructor mints to itself, at the address that the chain's contract has on L1. */
    w.bed.genesis->contract = address(CREATED);
    const char *answer =
        rpc_call(&w, 0, "eth_estimateGas",
                 "{\"from\":\"0x" SENDER
                 "\",\"data\":\"0x305f7fddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a116"
                 "28f55a4df523b3ef5f5fa360095ff3\"}");
    cr_expect_eq(answer[0], '"', "%s", answer);
}

Test(old_chain, an_estimate_sees_what_contracts_pay)
{
    /* Logs Transfer(0, the word behind the selector). */
    static const char EMITTER[] =
        "\"0x" CREATED "\":{\"code\":\"0x6004355f7fddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a116"
        "28f55a4df523b3ef5f5fa3\"}";
    static const struct row ROWS[] = {
        {CREATED, 7, "pay(address)", {PASSER}, "message passer"},
        {CREATED, 7, "pay(address)", {L2_BRIDGE}, "the L2 bridge"},
        {CREATED, 7, "pay(address)", {"1"}, NULL},
        {CREATED, 7, "pay(address)", {FRIEND}, NULL},
    };
    create(FORWARDER);
    for (size_t i = 0; i < 2 * COUNT(ROWS); i++) {
        const struct row *r = &ROWS[i / 2];
        const char *answer = simulate("eth_estimateGas", r, i % 2 == 0 ? "" : EMITTER);
        cr_expect(r->expected == NULL ? answer[0] == '"' : strstr(answer, r->expected) != NULL,
                  "%zu: %s", i, answer);
    }
}

/* ---- Advance and Lockbox */

#define AT_ADVANCE "the contract Advance"
#define AT_LOCKBOX "the contract Lockbox"
#define WITH_CODE                                                                                  \
    "\"0x" ADVANCE "\":{\"code\":\"0x5b5b5b00\"},\"0x" LOCKBOX "\":{\"code\":\"0x5b5b5b00\"}"
/* Passes its value on, so that nothing stays. */
#define WITH_ADVANCE "\"0x" ADVANCE "\":{\"code\":\"0x5f5f5f5f34335af1\"}"

static void expect_answer(const char *answer, const char *refusal, size_t row)
{
    cr_expect(refusal == NULL ? answer[0] == '"' : strstr(answer, refusal) != NULL, "row %zu: %s",
              row, answer);
}

Test(old_chain, advance_and_lockbox_take_no_plain_payment)
{
    static const struct row ROWS[] = {
        {ADVANCE, 7, NULL, {NULL}, AT_ADVANCE},
        {LOCKBOX, 7, NULL, {NULL}, AT_LOCKBOX},
        {LOCKBOX, 7, "wrap(address,uint256)", {TOKEN, "7"}, AT_LOCKBOX},
        {LOCKBOX, 0, "wrap(address,uint256)", {TOKEN, "7"}, NULL},
        {TOKEN, 0, TRANSFER, {ADVANCE, "7"}, AT_ADVANCE},
        {TOKEN, 0, TRANSFER, {LOCKBOX, "7"}, AT_LOCKBOX},
        {TOKEN, 0, "approve(address,uint256)", {ADVANCE, "7"}, NULL},
        {"8001", 7, "withdraw(address)", {ADVANCE}, AT_ADVANCE},
        {L2_BRIDGE, 0, "withdraw(address,address,uint256)", {TOKEN, LOCKBOX, "7"}, AT_LOCKBOX},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, ADVANCE, "7", "c0", "1", "0"}, AT_ADVANCE},
        {L2_BRIDGE, 0, SEND, {"2", TOKEN, LOCKBOX, "7", "c0", "1", "0"}, AT_LOCKBOX},
    };
    const struct row forwarded = {CREATED, 7, "pay(address)", {ADVANCE}, NULL};
    create(FORWARDER);
    expect_verdicts(ROWS, COUNT(ROWS));
    for (size_t i = 0; i < COUNT(ROWS); i++)
        expect_answer(simulate("eth_estimateGas", &ROWS[i], WITH_CODE), ROWS[i].expected, i);
    EXPECT_IN(simulate("eth_estimateGas", &forwarded, WITH_CODE), AT_ADVANCE);
    EXPECT_IN(estimate_delivery(TOKEN, ADVANCE, NULL, NULL), AT_ADVANCE);
    EXPECT_IN(estimate_delivery(TOKEN, FRIEND, NULL, LOCKBOX), AT_LOCKBOX);
}

static const struct order_row {
    const char *token, *recipient;
    uint64_t fee;                         /* of 7 */
    const char *on_l2, *on_l1, *delivery; /* refusals */
} ORDERS[] = {
    {"0", FRIEND, 6, NULL, NULL, NULL},
    {TOKEN, FRIEND, 0, NULL, NULL, NULL},
    {"0", FRIEND, 7, "fee is not below", "fee is not below", NULL},
    {"0", "0", 1, "the zero address", "the zero address", NULL},
    {"0", ETHER_TWIN, 1, "ether's off-chain", "ether's off-chain", "ether's off-chain"},
    {TOKEN, TOKEN_TWIN, 1, "token's off-chain", "token's off-chain", "token's off-chain"},
    {TOKEN, ADVANCE, 1, AT_ADVANCE, AT_ADVANCE, AT_ADVANCE},
    {TOKEN, LOCKBOX, 1, AT_LOCKBOX, AT_LOCKBOX, AT_LOCKBOX},
    {"0", TIMELOCK, 1, "the timelock on L1", NULL, NULL},
};

static struct abi_order order_of(const struct order_row *r)
{
    return (struct abi_order){.token = address(r->token),
                              .amount = {{7}},
                              .recipient = address(r->recipient),
                              .fee = {{r->fee}}};
}

/* The estimate of a call in which `sender` sends this message to L1. */
static const char *estimate_message(const char *sender, struct td_bytes payload)
{
    static const uint8_t SELECTOR[] = {0x62, 0xf8, 0x4b, 0x24}; /* sendToL1(bytes) */
    struct td_writer out = calldata();
    char code[128];
    td_put_bytes(&out, SELECTOR, sizeof SELECTOR);
    td_put_hash(&out, &(struct td_hash){{[31] = 32}});
    td_put_hash(&out,
                &(struct td_hash){{[30] = (uint8_t)(payload.len >> 8), (uint8_t)payload.len}});
    memset(out.ptr + out.len, 0, payload.len + 32);
    td_put_bytes(&out, payload.ptr, payload.len);
    out.len += -payload.len % 32;
    (void)snprintf(code, sizeof code, "\"0x%s\":{\"code\":\"0x365f5f375f5f365f5f6180025af1\"}",
                   sender);
    return estimate(sender, 0, &out, code);
}

Test(old_chain, an_order_is_judged_by_its_recipient_wherever_it_appears)
{
    for (size_t i = 0; i < COUNT(ORDERS); i++) {
        const struct order_row *r = &ORDERS[i];
        const struct abi_order order = order_of(r);
        uint8_t payload[NODE_ORDER_BYTES];
        const struct td_bytes transfer = transfer_of(payload, r->token, ADVANCE, &order);
        struct td_writer out = calldata();
        abi_l2_bridge_send(&out, 2, order.token, address(ADVANCE), order.amount,
                           td_bytes_of(payload + HEAD_BYTES, NODE_ORDER_MESSAGE_BYTES), 1);
        expect_answer(estimate(L2_BRIDGE, 0, &out, ""), r->on_l2, i);
        expect_answer(estimate_message(L2_BRIDGE, transfer), r->on_l2, i);
        expect_answer(estimate_message(FRIEND, transfer), NULL, i);
        expect_answer(estimate_delivery(r->token, ADVANCE, &order, NULL), r->delivery, i);
        out = calldata();
        abi_advance_fill(&out, order);
        expect_answer(estimate(ADVANCE, 1, &out, WITH_ADVANCE), r->on_l2, i);
        expect_answer(estimate(ADVANCE, 1, &out, ""), "tandem chain equip", i);
        out = calldata();
        abi_advance_withdraw(&out, order);
        expect_answer(estimate(ADVANCE, 7, &out, WITH_ADVANCE), r->on_l1, i);
        expect_answer(estimate(ADVANCE, 7, &out, ""), "tandem chain equip", i);
        memcpy(payload, out.ptr + 4, sizeof payload);
        expect_answer(estimate_message(ADVANCE, td_bytes_of(payload, sizeof payload)), r->on_l1, i);
    }
}

Test(old_chain, a_transfer_to_advance_needs_exactly_an_orders_message)
{
    const struct abi_order order = order_of(&ORDERS[0]);
    uint8_t payload[HEAD_BYTES + NODE_ORDER_MESSAGE_BYTES + 1] = {0};
    (void)transfer_of(payload, "0", ADVANCE, &order);
    for (size_t len = NODE_ORDER_MESSAGE_BYTES - 1; len <= NODE_ORDER_MESSAGE_BYTES + 1; len += 2) {
        struct td_writer out = calldata();
        abi_l2_bridge_send(&out, 2, order.token, address(ADVANCE), order.amount,
                           td_bytes_of(payload + HEAD_BYTES, len), 1);
        EXPECT_IN(estimate(L2_BRIDGE, 0, &out, ""), AT_ADVANCE);
        EXPECT_IN(estimate_message(L2_BRIDGE, td_bytes_of(payload, HEAD_BYTES + len)), AT_ADVANCE);
    }
}

static enum td_error no_account(void *self, const struct td_addr *addr, struct exec_account *out)
{
    (void)self;
    (void)addr;
    *out = (struct exec_account){.code_bytes = 0};
    return TD_OK;
}

/* BRIDGED is what L2_BRIDGE makes of TOKEN, and so has TOKEN_TWIN. */
#define BRIDGED NULL
/* clang-format off */
#define MOVES(token, from, to) {token, &ABI_ERC20_TRANSFER_EVENT, {from, to}}
#define WRAPPED(token) {LOCKBOX, &ABI_LOCKBOX_WRAPPED_EVENT, {token, SENDER}}
#define UNWRAPPED {LOCKBOX, &ABI_LOCKBOX_UNWRAPPED_EVENT, {TOKEN, SENDER}}
#define DEPOSITED(from) {L2_BRIDGE, &ABI_L2_BRIDGE_DEPOSIT_FINALIZED_EVENT, {TOKEN, from, LOCKBOX}}
#define FILLED(to) {ADVANCE, &ABI_ADVANCE_FILLED_EVENT, {"1d", SENDER, to}}
#define SETTLED(to) {ADVANCE, &ABI_ADVANCE_SETTLED_EVENT, {"1d", to}}
/* clang-format on */

Test(old_chain, tokens_reach_advance_and_lockbox_only_by_their_own_functions)
{
    static const struct {
        const char *refusal;
        struct {
            const char *by;
            const struct l1_abi_entry *event;
            const char *topics[3];
        } logs[5];
    } RUNS[] = {
        {NULL, {MOVES(BRIDGED, SENDER, ADVANCE), MOVES(BRIDGED, ADVANCE, "0")}},
        {NULL, {MOVES(BRIDGED, "0", ADVANCE), SETTLED(FRIEND), MOVES(BRIDGED, ADVANCE, FRIEND)}},
        {NULL, {FILLED(FRIEND), MOVES(BRIDGED, SENDER, FRIEND)}},
        {NULL, {MOVES(TOKEN, SENDER, LOCKBOX), MOVES(TOKEN, SENDER, FRIEND), WRAPPED(TOKEN)}},
        {NULL, {MOVES(BRIDGED, SENDER, LOCKBOX), UNWRAPPED, MOVES(TOKEN, LOCKBOX, SENDER)}},
        {NULL, {MOVES(BRIDGED, "0", LOCKBOX), DEPOSITED(LOCKBOX)}},
        {AT_ADVANCE, {MOVES(BRIDGED, SENDER, ADVANCE)}},
        {AT_ADVANCE, {MOVES(TOKEN, SENDER, ADVANCE), MOVES(BRIDGED, ADVANCE, "0")}},
        {AT_ADVANCE,
         {MOVES(BRIDGED, SENDER, ADVANCE), MOVES(BRIDGED, SENDER, ADVANCE),
          MOVES(BRIDGED, ADVANCE, "0")}},
        /* Each log has the amount 1, but one of Wrapped has 2. */
        {NULL, {MOVES(TOKEN, SENDER, LOCKBOX), MOVES(TOKEN, SENDER, LOCKBOX), WRAPPED(TOKEN)}},
        {AT_LOCKBOX,
         {MOVES(TOKEN, SENDER, LOCKBOX), MOVES(TOKEN, SENDER, LOCKBOX),
          MOVES(TOKEN, SENDER, LOCKBOX), WRAPPED(TOKEN)}},
        {AT_LOCKBOX, {MOVES(TOKEN, SENDER, LOCKBOX)}},
        {AT_LOCKBOX, {MOVES(BRIDGED, SENDER, LOCKBOX), WRAPPED(TOKEN)}},
        {AT_LOCKBOX, {MOVES(TOKEN, SENDER, LOCKBOX), MOVES(BRIDGED, SENDER, LOCKBOX), UNWRAPPED}},
        {AT_LOCKBOX, {MOVES(BRIDGED, "0", LOCKBOX), DEPOSITED(SENDER)}},
        {"the L2 bridge", {FILLED(L2_BRIDGE)}},
        {"ether's off-chain", {FILLED(ETHER_TWIN)}},
        {"token's off-chain", {SETTLED(TOKEN_TWIN), MOVES(BRIDGED, ADVANCE, TOKEN_TWIN)}},
        {"token's off-chain", {MOVES(BRIDGED, SENDER, TOKEN_TWIN)}},
        {NULL, {MOVES(BRIDGED, SENDER, TOKEN_TWIN), MOVES(TOKEN_TWIN, "0", SENDER)}},
    };
    static const uint8_t AMOUNTS[2][32] = {{[31] = 1}, {[31] = 2}};
    const struct exec_reader state = {.account = no_account};
    const struct td_addr token = address(TOKEN);
    struct node_loss_chain chain = {.state = &state};
    get_contracts(NULL, &chain.l1);
    for (size_t i = 0; i < COUNT(RUNS); i++) {
        struct exec_log logs[COUNT(RUNS[i].logs)] = {0};
        struct node_loss loss;
        uint32_t n = 0;
        for (; RUNS[i].logs[n].event != NULL; n++) {
            const char *by = RUNS[i].logs[n].by, *const *topics = RUNS[i].logs[n].topics;
            logs[n].addr =
                by != BRIDGED ? address(by) : node_l1_bridged_token(&chain.l1.l2_bridge, &token);
            logs[n].topic[0] = l1_abi_id(RUNS[i].logs[n].event);
            logs[n].data =
                td_bytes_of(AMOUNTS[RUNS[i].logs[n].event == &ABI_LOCKBOX_WRAPPED_EVENT], 32);
            logs[n].topic_count = topics[2] != NULL ? 4 : 3;
            for (uint32_t t = 1; t < logs[n].topic_count; t++)
                put_padded(logs[n].topic[t].b, TD_HASH_BYTES, topics[t - 1]);
        }
        expect_answer(node_loss_of_logs(&loss, &chain, logs, n) ? loss.what : "\"taken\"",
                      RUNS[i].refusal, i);
    }
}

/* ---- the gas price oracle */

static const struct row FEES[] = {
    {ORACLE, 0, "getL1Fee(bytes)", {"20", "1", "0"}, NULL},
    {ORACLE, 0, "getL1GasUsed(bytes)", {"20", "0"}, NULL},
    {ORACLE, 0, "getL1FeeUpperBound(uint256)", {"100"}, NULL},
    {ORACLE, 0, "getOperatorFee(uint256)", {"5208"}, NULL},
};

Test(new_chain, the_oracle_adds_no_fee_and_takes_no_value)
{
    static const struct row LOST[] = {
        {ORACLE, 7, NULL, {NULL}, "gas price oracle"},
        {TOKEN, 0, TRANSFER, {ORACLE, "7"}, "gas price oracle"},
    };
    const struct row other = {.to = ORACLE, .function = "l1BaseFee()"};
    for (size_t i = 0; i < COUNT(FEES); i++)
        cr_expect_str_eq(simulate("eth_call", &FEES[i], ""),
                         "\"0x0000000000000000000000000000000000000000000000000000000000000000\"");
    EXPECT_IN(simulate("eth_call", &other, ""), "@tandem/viem");
    expect_verdicts(LOST, COUNT(LOST));
}

Test(old_chain, a_missing_oracle_answers_like_any_empty_account)
{
    cr_expect_str_eq(simulate("eth_call", &FEES[0], ""), "\"0x\"");
}
