/* An ERC-20 token with the storage layout of Token.sol.  With STACK=3584 it takes one page. */
#include "generated/token.h"

enum { SUPPLY, BALANCES, ALLOWANCES };

static u256 balance_slot(u256 owner)
{
    return abi_mapping_slot(u256_of(BALANCES), owner);
}

static u256 allowance_slot(u256 owner, u256 spender)
{
    return abi_mapping_slot(abi_mapping_slot(u256_of(ALLOWANCES), owner), spender);
}

static void debit(u256 slot, u256 amount)
{
    u256 has = EVM(SLOAD, slot);
    tandem_require(!u256_subtract(&has, amount), "too little");
    EVM(SSTORE, slot, has);
}

/* No balance exceeds the supply. */
static void credit(u256 from, u256 to, u256 amount)
{
    const u256 slot = balance_slot(to);
    u256 has = EVM(SLOAD, slot);
    u256_add(&has, amount);
    EVM(SSTORE, slot, has);
    token_emit_transfer(from, to, amount);
}

void token_on_constructor(u256 supply)
{
    EVM(SSTORE, u256_of(SUPPLY), supply);
    credit(u256_of(0), EVM_GET(CALLER), supply);
}

u256 token_on_total_supply(void)
{
    return EVM(SLOAD, u256_of(SUPPLY));
}

u256 token_on_balance_of(u256 owner)
{
    return EVM(SLOAD, balance_slot(owner));
}

u256 token_on_allowance(u256 owner, u256 spender)
{
    return EVM(SLOAD, allowance_slot(owner, spender));
}

bool token_on_approve(u256 spender, u256 amount)
{
    const u256 caller = EVM_GET(CALLER);
    EVM(SSTORE, allowance_slot(caller, spender), amount);
    token_emit_approval(caller, spender, amount);
    return true;
}

bool token_on_transfer(u256 to, u256 amount)
{
    const u256 caller = EVM_GET(CALLER);
    debit(balance_slot(caller), amount);
    credit(caller, to, amount);
    return true;
}

bool token_on_transfer_from(u256 from, u256 to, u256 amount)
{
    debit(allowance_slot(from, EVM_GET(CALLER)), amount);
    debit(balance_slot(from), amount);
    credit(from, to, amount);
    return true;
}

void tandem_main(bool constructor)
{
    token_dispatch(constructor);
}
