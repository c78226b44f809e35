/* An order book for two ERC-20 tokens.  Its creator submits batches of orders, and traders trust it
 * to relay only theirs.  Orders match by price and time, and lapse at the end of their batch or
 * when their trader cannot pay.  A balance that would pass 2^64 reverts the batch.  Book.sol has
 * the ABI.  Build with HEAP=8192. */
#include "tandem.h"

#define ORDERS_MAX 256u

enum { BASE, QUOTE, OPERATOR, BALANCES }; /* storage slots */

/* As in the calldata, but for the byte order. */
struct order {
    uint32_t sells, price, amount;
    uint32_t trader[5];
};

struct account {
    u256 slot;
    union {
        u256 word;
        uint64_t has[2];
    };
};

static void open_account(struct account *out, u256 slot)
{
    out->slot = slot;
    out->word = EVM(SLOAD, slot);
}

static void credit(struct account *a, uint32_t asset, uint64_t amount)
{
    tandem_require(!__builtin_add_overflow(a->has[asset], amount, &a->has[asset]), "too much");
    EVM(SSTORE, a->slot, a->word);
}

/* ---- matching */

/* abi_mapping_slot, for a key that is big-endian already. */
static u256 slot_of(const struct order *o)
{
    static uint32_t words[16] = {[15] = BALANCES << 24};
    for (int i = 0; i < 5; i++)
        words[3 + i] = o->trader[i];
    return EVM(KECCAK256, u256_of_pointer(words), u256_of(sizeof words));
}

static uint32_t trade(struct order *buy, struct order *sell, uint64_t price)
{
    const uint32_t amount = buy->amount < sell->amount ? buy->amount : sell->amount;
    struct account buyer, seller;
    open_account(&buyer, slot_of(buy));
    open_account(&seller, slot_of(sell));
    if (buyer.has[QUOTE] < amount * price || EVM_TEST(EQ, buyer.slot, seller.slot))
        return buy->amount = 0;
    if (seller.has[BASE] < amount)
        return sell->amount = 0;
    buyer.has[QUOTE] -= amount * price;
    seller.has[BASE] -= amount;
    credit(&buyer, BASE, amount);
    credit(&seller, QUOTE, amount * price);
    buy->amount -= amount;
    sell->amount -= amount;
    return amount;
}

/* Whether the order takes a trade at this price. */
static bool accepts(const struct order *o, uint32_t price)
{
    return o->sells ? o->price <= price : o->price >= price;
}

static uint64_t match(struct order *o)
{
    static struct order *book[2][ORDERS_MAX]; /* the best is the last */
    static size_t depth[2];
    const size_t own = o->sells != 0, other = 1 - own;
    uint64_t volume = 0;
    while (o->amount > 0 && depth[other] > 0 && accepts(o, book[other][depth[other] - 1]->price)) {
        struct order *best = book[other][depth[other] - 1];
        volume += o->sells ? trade(best, o, best->price) : trade(o, best, best->price);
        depth[other] -= best->amount == 0;
    }
    if (o->amount > 0) {
        size_t place = depth[own]++;
        for (; place > 0 && accepts(book[own][place - 1], o->price); place--)
            book[own][place] = book[own][place - 1];
        book[own][place] = o;
    }
    return volume;
}

static uint64_t submit(void)
{
    size_t len;
    struct order *orders = (void *)abi_bytes(0, &len);
    uint64_t volume = 0;
    tandem_require(EVM_TEST(EQ, EVM_GET(CALLER), EVM(SLOAD, u256_of(OPERATOR))),
                   "not the operator");
    tandem_require(len % sizeof *orders == 0 && len / sizeof *orders <= ORDERS_MAX, "bad orders");
    for (struct order *o = orders; o < orders + len / sizeof *o; o++) {
        o->price = __builtin_bswap32(o->price);
        o->amount = __builtin_bswap32(o->amount);
        volume += match(o);
    }
    return volume;
}

/* ---- funds */

static uint32_t asset_argument(uint32_t index)
{
    const uint32_t asset = abi_argument(index, 32).limbs[0];
    tandem_require(asset <= QUOTE, "no such asset");
    return asset;
}

static void call_token(uint32_t asset, uint32_t selector, const u256 *arguments, size_t count)
{
    uint8_t input[4 * 32], output[32] = {0};
    abi_put(input, u256_of(selector));
    for (size_t i = 0; i < count; i++)
        abi_put(input + 32 * (i + 1), arguments[i]);
    tandem_require(EVM_TEST(CALL, EVM_GET(GAS), EVM(SLOAD, u256_of(asset)), u256_of(0),
                            u256_of_pointer(input + 28), u256_of(4 + 32 * count),
                            u256_of_pointer(output), u256_of(32)) &&
                       output[31] == 1,
                   "the token refused");
}

/* The token may call back, so no balance is held in memory across its call. */
static void move_funds(bool deposits, u256 trader)
{
    const uint32_t asset = asset_argument(0);
    const u256 word = abi_argument(1, 64);
    const uint64_t amount = (uint64_t)word.limbs[1] << 32 | word.limbs[0];
    struct account a;
    if (deposits) /* transferFrom */
        call_token(asset, 0x23b872dd, (u256[]){EVM_GET(CALLER), EVM_GET(ADDRESS), word}, 3);
    open_account(&a, abi_mapping_slot(u256_of(BALANCES), trader));
    if (deposits) {
        credit(&a, asset, amount);
        return;
    }
    tandem_require(!__builtin_sub_overflow(a.has[asset], amount, &a.has[asset]), "too little");
    EVM(SSTORE, a.slot, a.word);
    call_token(asset, 0xa9059cbb, (u256[]){trader, word}, 2); /* transfer */
}

void tandem_main(bool constructor)
{
    struct account a;
    tandem_require(u256_fits(EVM_GET(CALLVALUE), 0), "no ether");
    if (constructor) {
        EVM(SSTORE, u256_of(BASE), abi_word(0, 160));
        EVM(SSTORE, u256_of(QUOTE), abi_word(32, 160));
        EVM(SSTORE, u256_of(OPERATOR), EVM_GET(CALLER));
        return;
    }
    switch (abi_selector()) {
    case 0xba5bfac3: /* deposit(uint256,uint64,address) */
        move_funds(true, abi_argument(2, 160));
        return;
    case 0xc434dcfe: /* withdraw(uint256,uint64) */
        move_funds(false, EVM_GET(CALLER));
        return;
    case 0x00fdd58e: /* balanceOf(address,uint256) */
        open_account(&a, abi_mapping_slot(u256_of(BALANCES), abi_argument(0, 160)));
        abi_return(u256_of(a.has[asset_argument(1)]));
    case 0xef7fa71b: /* submit(bytes) */
        abi_return(u256_of(submit()));
    default:
        tandem_fail("no such function");
    }
}
