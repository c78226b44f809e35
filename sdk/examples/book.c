/* An order book for two ERC-20 tokens.  Its creator submits batches of orders, and traders trust it
 * to relay only theirs.  Orders match by price and time, and lapse at the end of their batch or
 * when their trader cannot pay.  A balance that would pass 2^64 reverts the batch.  It calls the
 * tokens by token.idl.  Build with HEAP=8192. */
#include "generated/book.h"
#include "generated/token.h"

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

uint64_t book_on_submit(struct abi_bytes batch)
{
    const size_t len = batch.len;
    struct order *orders = (struct order *)batch.data; /* an aligned copy on the heap */
    uint64_t volume = 0;
    tandem_require(EVM_TEST(EQ, EVM_GET(CALLER), EVM(SLOAD, u256_of(OPERATOR))),
                   "not the operator");
    const size_t count = len / sizeof *orders;
    tandem_require(len % sizeof *orders == 0 && count <= ORDERS_MAX, "bad orders");
    for (struct order *o = orders; o < orders + count; o++) {
        o->price = __builtin_bswap32(o->price);
        o->amount = __builtin_bswap32(o->amount);
        volume += match(o);
    }
    return volume;
}

/* ---- funds */

static uint32_t asset_of(u256 word)
{
    tandem_require(u256_fits(word, 32) && word.limbs[0] <= QUOTE, "no such asset");
    return word.limbs[0];
}

static u256 token_of(u256 asset)
{
    return EVM(SLOAD, u256_of(asset_of(asset)));
}

static void open_trader(struct account *out, u256 trader)
{
    open_account(out, abi_mapping_slot(u256_of(BALANCES), trader));
}

/* The token may call back, so no balance is held in memory across its call. */
void book_on_deposit(u256 asset, uint64_t amount, u256 trader)
{
    struct account a;
    tandem_require(token_call_transfer_from(token_of(asset), EVM_GET(CALLER), EVM_GET(ADDRESS),
                                            u256_of(amount)),
                   "the token refused");
    open_trader(&a, trader);
    credit(&a, asset_of(asset), amount);
}

void book_on_withdraw(u256 asset, uint64_t amount)
{
    struct account a;
    uint64_t *has = &a.has[asset_of(asset)];
    open_trader(&a, EVM_GET(CALLER));
    tandem_require(!__builtin_sub_overflow(*has, amount, has), "too little");
    EVM(SSTORE, a.slot, a.word);
    tandem_require(token_call_transfer(token_of(asset), EVM_GET(CALLER), u256_of(amount)),
                   "the token refused");
}

uint64_t book_on_balance_of(u256 trader, u256 asset)
{
    struct account a;
    open_trader(&a, trader);
    return a.has[asset_of(asset)];
}

void book_on_constructor(u256 base, u256 quote)
{
    EVM(SSTORE, u256_of(BASE), base);
    EVM(SSTORE, u256_of(QUOTE), quote);
    EVM(SSTORE, u256_of(OPERATOR), EVM_GET(CALLER));
}

void tandem_main(bool constructor)
{
    book_dispatch(constructor);
}
