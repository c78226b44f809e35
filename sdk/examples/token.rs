//! The token of token.c in Rust, with the same storage layout.
#![no_std]

use tandem::storage::{Map, Slot};
use tandem::{caller, fail, Address, U256};

#[path = "generated/token.rs"]
mod token;

const SUPPLY: Slot<U256> = Slot::at(0);
const BALANCES: Map<Address, Slot<U256>> = Map::at(1);
const ALLOWANCES: Map<Address, Map<Address, Slot<U256>>> = Map::at(2);

fn debit(slot: Slot<U256>, amount: U256) {
    match slot.get().checked_sub(amount) {
        Some(rest) => slot.set(rest),
        None => fail("too little"),
    }
}

fn credit(from: Address, to: Address, amount: U256) {
    let balance = BALANCES.entry(to);
    balance.set(balance.get() + amount);
    token::emit_transfer(from, to, amount);
}

struct Token;

impl token::Program for Token {
    fn constructor(supply: U256) {
        SUPPLY.set(supply);
        credit(Address::ZERO, caller(), supply);
    }

    fn total_supply() -> U256 {
        SUPPLY.get()
    }

    fn balance_of(owner: Address) -> U256 {
        BALANCES.entry(owner).get()
    }

    fn allowance(owner: Address, spender: Address) -> U256 {
        ALLOWANCES.entry(owner).entry(spender).get()
    }

    fn approve(spender: Address, amount: U256) -> bool {
        let owner = caller();
        ALLOWANCES.entry(owner).entry(spender).set(amount);
        token::emit_approval(owner, spender, amount);
        true
    }

    fn transfer(to: Address, amount: U256) -> bool {
        let from = caller();
        debit(BALANCES.entry(from), amount);
        credit(from, to, amount);
        true
    }

    fn transfer_from(from: Address, to: Address, amount: U256) -> bool {
        debit(ALLOWANCES.entry(from).entry(caller()), amount);
        debit(BALANCES.entry(from), amount);
        credit(from, to, amount);
        true
    }
}

tandem::entry!(token::dispatch::<Token>);
