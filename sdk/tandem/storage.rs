//! Variables that last from call to call. Each takes the slot that its `at` names, and finds further
//! slots as Solidity does, but small values never share one.
//!
//! ```ignore
//! const OWNER: Slot<Address> = Slot::at(0);
//! const BALANCES: Map<Address, Slot<U256>> = Map::at(1);
//! BALANCES.entry(OWNER.get()).set(U256::new(5));
//! ```
use crate::{evm, keccak256, mapping_slot, Op, Vec, Word, U256};
use core::marker::PhantomData;

/// What a [`Map`] or a [`List`] can hold. Implement it for a struct of variables:
///
/// ```ignore
/// struct Order(Slot<Address>, Slot<U256>);
///
/// impl Stored for Order {
///     const SLOTS: usize = 2;
///     fn in_slot(slot: U256) -> Self {
///         Order(Slot::in_slot(slot), Slot::in_slot(slot + U256::ONE))
///     }
/// }
/// ```
pub trait Stored {
    /// How many slots in a row it takes. The items of a [`List`] lie that far apart.
    const SLOTS: usize;
    /// The variable that begins at this slot.
    fn in_slot(slot: U256) -> Self;
}

macro_rules! variables {
    ($($(#[$doc:meta])* $name:ident<$($parameter:ident),*>;)*) => {$(
        $(#[$doc])*
        pub struct $name<$($parameter),*>(U256, PhantomData<($($parameter,)*)>);

        impl<$($parameter),*> $name<$($parameter),*> {
            /// The variable at this slot. No other may have the same.
            pub const fn at(slot: u128) -> Self {
                Self(U256::new(slot), PhantomData)
            }
        }

        impl<$($parameter),*> Stored for $name<$($parameter),*> {
            const SLOTS: usize = 1;
            #[inline]
            fn in_slot(slot: U256) -> Self {
                Self(slot, PhantomData)
            }
        }
    )*};
}

variables! {
    /// One value, which is zero at first.
    Slot<T>;
    /// Solidity's `mapping`.
    Map<K, V>;
    /// Solidity's `T[]`, with [`Stored::SLOTS`] slots for each item.
    List<V>;
    /// Solidity's `bytes` or `string`.
    Bytes<>;
}

impl<T: Word> Slot<T> {
    #[inline]
    pub fn get(&self) -> T {
        T::from_word(evm(Op::SLOAD, [self.0]))
    }

    #[inline]
    pub fn set(&self, value: T) {
        evm(Op::SSTORE, [self.0, value.to_word()]);
    }
}

impl<K: Word, V: Stored> Map<K, V> {
    /// The variable for this key.
    pub fn entry(&self, key: K) -> V {
        V::in_slot(mapping_slot(self.0, key.to_word()))
    }
}

/// Of a variable whose length is at `slot`.
fn item<V: Stored>(slot: U256, index: usize) -> V {
    let offset = index as u64 * V::SLOTS as u64;
    V::in_slot(evm(Op::ADD, [keccak256(slot.to_be_bytes()), offset.into()]))
}

impl<V: Stored> List<V> {
    pub fn len(&self) -> usize {
        Slot::in_slot(self.0).get()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The variable at this index, if the list is long enough.
    pub fn entry(&self, index: usize) -> Option<V> {
        (index < self.len()).then(|| item(self.0, index))
    }

    /// Adds an item, and returns its variable.
    pub fn grow(&self) -> V {
        let len = self.len();
        Slot::in_slot(self.0).set(len + 1);
        item(self.0, len)
    }
}

impl<T: Word> List<Slot<T>> {
    pub fn push(&self, value: T) {
        self.grow().set(value)
    }

    /// Removes the last item, and clears its slot.
    pub fn pop(&self) -> Option<T> {
        let last = self.len().checked_sub(1)?;
        let slot: Slot<U256> = item(self.0, last);
        let value = T::from_word(slot.get());
        slot.set(U256::ZERO);
        Slot::in_slot(self.0).set(last);
        Some(value)
    }
}

/// Up to 31 bytes lie in the slot itself, before twice their number. For more, the slot has twice
/// their number plus one.
impl Bytes {
    fn chunk(&self, index: usize) -> Slot<[u8; 32]> {
        item(self.0, index)
    }

    /// The slot's word, and the length if the bytes lie elsewhere, or else 0.
    fn head(&self) -> (U256, usize) {
        let word: U256 = Slot::in_slot(self.0).get();
        let low = word.0[0] as usize;
        (word, if low % 2 == 1 { low / 2 } else { 0 })
    }

    pub fn get(&self) -> Vec<u8> {
        let (word, len) = self.head();
        if len == 0 {
            return word.to_be_bytes()[..word.0[0] as u8 as usize / 2].to_vec();
        }
        let mut bytes = crate::vec![0; len];
        for (index, part) in bytes.chunks_mut(32).enumerate() {
            part.copy_from_slice(&self.chunk(index).get()[..part.len()]);
        }
        bytes
    }

    /// Clears the slots that the old value no longer needs.
    pub fn set(&self, value: impl AsRef<[u8]>) {
        let padded = |part: &[u8]| core::array::from_fn(|i| *part.get(i).unwrap_or(&0));
        let (bytes, (_, old)) = (value.as_ref(), self.head());
        let (mut head, mut long) = (U256::from(2 * bytes.len() + 1), bytes);
        if bytes.len() < 32 {
            (head, long) = (U256::from_be_bytes(padded(bytes)), &[]);
            head.0[0] |= 2 * bytes.len() as u32;
        }
        Slot::in_slot(self.0).set(head);
        for at in (0..old.max(long.len())).step_by(32) {
            let rest = long.get(at..).unwrap_or(&[]);
            self.chunk(at / 32).set(padded(rest));
        }
    }
}
