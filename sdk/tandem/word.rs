//! Arithmetic on the EVM's words, addresses, and what else fits a word.
use crate::{evm, Op, U256};
use core::{cmp::Ordering, fmt, ops};

/// A value that fits a word: a number, a bool, an address or 32 bytes.
pub trait Word: Copy {
    /// A negative number is in two's complement.
    fn to_word(self) -> U256;
    /// Drops the bits that do not fit.
    fn from_word(word: U256) -> Self;
}

impl U256 {
    pub const ZERO: Self = Self::new(0);
    pub const ONE: Self = Self::new(1);
    pub const MAX: Self = Self([u32::MAX; 8]);

    #[inline]
    pub const fn new(n: u128) -> Self {
        let (low, high) = (n as u64, (n >> 64) as u64);
        let (second, fourth) = ((low >> 32) as u32, (high >> 32) as u32);
        Self([low as u32, second, high as u32, fourth, 0, 0, 0, 0])
    }

    pub fn from_be_bytes(bytes: [u8; 32]) -> Self {
        Self(core::array::from_fn(|i| {
            u32::from_be_bytes(core::array::from_fn(|k| bytes[28 - 4 * i + k]))
        }))
    }

    #[inline]
    pub fn is_zero(self) -> bool {
        self.0.iter().fold(0, |all, limb| all | limb) == 0
    }

    /// Adds `other` with its bits flipped by `flip`, and `carry`. That is cheaper than a host call.
    #[inline]
    fn add_limbs(mut self, other: Self, flip: u32, mut carry: u64) -> (Self, bool) {
        for (limb, its) in self.0.iter_mut().zip(other.0) {
            carry = carry.wrapping_add(*limb as u64 + (its ^ flip) as u64);
            *limb = carry as u32;
            carry >>= 32;
        }
        (self, carry != 0)
    }

    #[inline]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        let (sum, carries) = self.add_limbs(other, 0, 0);
        (!carries).then_some(sum)
    }

    #[inline]
    pub fn checked_sub(self, other: Self) -> Option<Self> {
        let (difference, carries) = self.add_limbs(other, u32::MAX, 1);
        carries.then_some(difference)
    }

    pub fn checked_mul(self, other: Self) -> Option<Self> {
        let product = evm(Op::MUL, [self, other]);
        (self.is_zero() || evm(Op::DIV, [product, self]) == other).then_some(product)
    }

    pub fn checked_div(self, other: Self) -> Option<Self> {
        (!other.is_zero()).then(|| evm(Op::DIV, [self, other]))
    }

    pub fn checked_rem(self, other: Self) -> Option<Self> {
        (!other.is_zero()).then(|| evm(Op::MOD, [self, other]))
    }
}

/// As in Solidity, the operators panic where the checked functions give nothing.
macro_rules! operators {
    ($($trait:ident $name:ident $assigning:ident $assign:ident $checked:ident $why:literal;)*) => {$(
        impl ops::$trait for U256 {
            type Output = Self;
            #[inline]
            #[track_caller]
            fn $name(self, other: Self) -> Self {
                match self.$checked(other) {
                    Some(result) => result,
                    None => panic!($why),
                }
            }
        }

        impl ops::$assigning for U256 {
            #[inline]
            #[track_caller]
            fn $assign(&mut self, other: Self) {
                *self = ops::$trait::$name(*self, other)
            }
        }
    )*};
}

operators! {
    Add add AddAssign add_assign checked_add "the sum overflows";
    Sub sub SubAssign sub_assign checked_sub "the difference is negative";
    Mul mul MulAssign mul_assign checked_mul "the product overflows";
    Div div DivAssign div_assign checked_div "division by zero";
    Rem rem RemAssign rem_assign checked_rem "division by zero";
}

impl Ord for U256 {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.iter().rev().cmp(other.0.iter().rev())
    }
}

impl PartialOrd for U256 {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for U256 {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        const BILLION: U256 = U256::new(1_000_000_000);
        if *self < BILLION {
            return write!(out, "{}", self.0[0]);
        }
        write!(out, "{}{:09}", *self / BILLION, (*self % BILLION).0[0])
    }
}

impl fmt::Debug for U256 {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

impl Word for U256 {
    #[inline]
    fn to_word(self) -> U256 {
        self
    }
    #[inline]
    fn from_word(word: U256) -> Self {
        word
    }
}

impl Word for [u8; 32] {
    fn to_word(self) -> U256 {
        U256::from_be_bytes(self)
    }
    fn from_word(word: U256) -> Self {
        word.to_be_bytes()
    }
}

impl Word for bool {
    #[inline]
    fn to_word(self) -> U256 {
        U256::new(self.into())
    }
    #[inline]
    fn from_word(word: U256) -> Self {
        word.0[0] & 0xff != 0
    }
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        #[allow(unused_comparisons, clippy::unnecessary_cast)]
        impl Word for $type {
            #[inline]
            fn to_word(self) -> U256 {
                let mut word = U256::new(self as u128);
                word.0[4..].fill(if self < 0 { u32::MAX } else { 0 });
                word
            }
            #[inline]
            fn from_word(word: U256) -> Self {
                word.0[..4].iter().rev().fold(0, |high, &limb| high << 32 | limb as u128) as Self
            }
        }
    )*};
}
integers!(u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128);

macro_rules! conversions {
    ($($type:ty)*) => {$(
        impl From<$type> for U256 {
            #[inline]
            fn from(n: $type) -> Self {
                n.to_word()
            }
        }
    )*};
}
conversions!(u8 u16 u32 u64 u128);

/// For literals without a suffix. A negative number panics; [`Word::to_word`] takes one.
impl From<i32> for U256 {
    #[inline]
    #[track_caller]
    fn from(n: i32) -> Self {
        assert!(n >= 0, "the number is negative");
        n.to_word()
    }
}

/// An account.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Address([u32; 5]);

impl Address {
    pub const ZERO: Self = Self([0; 5]);

    pub fn from_bytes(bytes: [u8; 20]) -> Self {
        let mut word = [0; 32];
        word[12..].copy_from_slice(&bytes);
        Self::from_word(word.to_word())
    }

    pub fn to_bytes(self) -> [u8; 20] {
        let word = self.to_word().to_be_bytes();
        core::array::from_fn(|i| word[12 + i])
    }
}

impl Word for Address {
    #[inline]
    fn to_word(self) -> U256 {
        let [a, b, c, d, e] = self.0;
        U256([a, b, c, d, e, 0, 0, 0])
    }
    #[inline]
    fn from_word(U256([a, b, c, d, e, ..]): U256) -> Self {
        Self([a, b, c, d, e])
    }
}

impl fmt::Display for Address {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let [a, b, c, d, e] = self.0;
        write!(out, "0x{e:08x}{d:08x}{c:08x}{b:08x}{a:08x}")
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

impl Ord for Address {
    fn cmp(&self, other: &Self) -> Ordering {
        self.to_word().cmp(&other.to_word())
    }
}

impl PartialOrd for Address {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
