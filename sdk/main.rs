//! A counter. `make` generates the module from counter.idl.
#![no_std]

use tandem::{debug, storage::Slot, U256};

#[path = "generated/counter.rs"]
mod counter;

const NUMBER: Slot<U256> = Slot::at(0);

struct Counter;

impl counter::Program for Counter {
    fn number() -> U256 {
        NUMBER.get()
    }

    fn increment() {
        let next = NUMBER.get() + U256::ONE;
        debug!("the number is now {next}");
        NUMBER.set(next);
    }
}

tandem::entry!(counter::dispatch::<Counter>);
