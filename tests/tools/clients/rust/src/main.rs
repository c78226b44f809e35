//! alloy pays, and lists a block with requests from L1. See tests/tools/libraries.py.
use std::{env::var, error::Error};

use alloy_network::{AnyNetwork, TransactionResponse};
use alloy_provider::{Provider, ProviderBuilder, RootProvider};
use alloy_rpc_types_eth::TransactionRequest;
use alloy_signer_local::PrivateKeySigner;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let url = var("RPC_URL")?;
    let number: u64 = var("BLOCK")?.parse()?;
    let signer: PrivateKeySigner = var("PRIVATE_KEY")?.parse()?;
    let wallet = ProviderBuilder::new()
        .wallet(signer)
        .connect_http(url.parse()?);
    let payment = TransactionRequest::default()
        .to(var("PAYEE")?.parse()?)
        .value(var("WEI")?.parse()?);
    let receipt = wallet
        .send_transaction(payment)
        .await?
        .get_receipt()
        .await?;
    println!("{}", receipt.transaction_hash);

    let full = wallet.get_block_by_number(number.into()).full().await;
    assert!(full.is_err_and(|error| error.is_deser_error()));
    let brief = wallet.get_block_by_number(number.into()).await?;
    assert!(brief.is_some_and(|block| block.header.hash_slow() == block.header.hash));

    let provider = RootProvider::<AnyNetwork>::new_http(url.parse()?);
    let block = provider.get_block_by_number(number.into()).full().await?;
    let block = block.ok_or("no such block")?;
    let receipts = provider
        .get_block_receipts(block.header.hash.into())
        .await?;
    println!("{}", block.header.hash);
    for (tx, receipt) in block
        .transactions
        .txns()
        .zip(receipts.ok_or("no receipts")?)
    {
        println!("{} {}", receipt.transaction_hash, tx.from());
    }
    Ok(())
}
