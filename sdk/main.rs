//! A counter.
#![no_std]

pub mod tandem;
use tandem::{abi_return, evm, selector, Op, U256};

const INCREMENT: u32 = 0xd09de08a; // increment()
const NUMBER: u32 = 0x8381f58a; // number()

#[no_mangle]
pub extern "C" fn tandem_main(constructor: bool) {
    let slot = U256::from(0);
    assert!(evm(Op::CALLVALUE, []) == U256::from(0));
    match selector() {
        _ if constructor => {}
        INCREMENT => {
            let next = evm(Op::ADD, [evm(Op::SLOAD, [slot]), U256::from(1)]);
            evm(Op::SSTORE, [slot, next]);
        }
        NUMBER => abi_return(evm(Op::SLOAD, [slot])),
        _ => panic!(),
    }
}
