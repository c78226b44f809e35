//! Recomputes blocks with alloy, for tests/lib/hashes.py.
use alloy_consensus::proofs::ordered_trie_root_with_encoder;
use alloy_consensus::{Receipt, TxEnvelope, TxReceipt};
use alloy_eips::Encodable2718;
use alloy_primitives::{Address, B256, Bloom, Bytes, TxKind, U8, U256};
use alloy_rlp::Encodable;
use alloy_rpc_types_eth::Header;
use serde_json::{Result, Value, from_value};

const DEPOSIT: u8 = 0x7e;

fn type_of(item: &Value) -> Result<u8> {
    Ok(from_value::<U8>(item["type"].clone())?.to())
}

fn encode_transaction(tx: &Value) -> Result<Vec<u8>> {
    if type_of(tx)? != DEPOSIT {
        return Ok(from_value::<TxEnvelope>(tx.clone())?.encoded_2718());
    }
    let fields: [&dyn Encodable; 8] = [
        &from_value::<B256>(tx["sourceHash"].clone())?,
        &from_value::<Address>(tx["from"].clone())?,
        &from_value::<TxKind>(tx["to"].clone())?,
        &from_value::<U256>(tx["mint"].clone())?,
        &from_value::<U256>(tx["value"].clone())?,
        &from_value::<U256>(tx["gas"].clone())?,
        &false,
        &from_value::<Bytes>(tx["input"].clone())?,
    ];
    let mut out = vec![DEPOSIT];
    alloy_rlp::encode_list::<_, dyn Encodable>(&fields, &mut out);
    Ok(out)
}

fn encode_receipt(item: &Value, bloom: &mut Bloom) -> Result<Vec<u8>> {
    let receipt = from_value::<Receipt>(item.clone())?.into_with_bloom();
    let mut out = Vec::from_iter(Some(type_of(item)?).filter(|&kind| kind != 0));
    receipt.encode(&mut out);
    bloom.accrue_bloom(&receipt.logs_bloom);
    Ok(out)
}

fn root(items: &Value, encode: impl FnMut(&Value) -> Result<Vec<u8>>) -> Result<B256> {
    let items = from_value::<Vec<Value>>(items.clone())?;
    let values = items.iter().map(encode).collect::<Result<Vec<_>>>()?;
    Ok(ordered_trie_root_with_encoder(&values, |value, out| {
        out.extend_from_slice(value)
    }))
}

fn main() -> Result<()> {
    for line in serde_json::Deserializer::from_reader(std::io::stdin().lock()).into_iter() {
        let line: Value = line?;
        let mut bloom = Bloom::ZERO;
        let hash = from_value::<Header>(line["block"].clone())?.hash_slow();
        let transactions = root(&line["block"]["transactions"], encode_transaction)?;
        let receipts = root(&line["receipts"], |item| encode_receipt(item, &mut bloom))?;
        println!("{hash} {transactions} {receipts} {bloom}");
    }
    Ok(())
}
