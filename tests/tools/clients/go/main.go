// Go's ethclient pays, and lists a block with requests from L1. See tests/tools/libraries.py.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/big"
	"os"
	"strconv"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/ethclient"
)

type Block struct {
	Hash, ParentHash common.Hash
	Transactions     []struct {
		Hash        common.Hash
		From        common.Address
		To          *common.Address
		Value, Mint *hexutil.Big
	}
}

// blockByNumber returns nil if there is no such block yet.
func blockByNumber(ctx context.Context, client *ethclient.Client, number *big.Int) (block *Block, err error) {
	err = client.Client().CallContext(ctx, &block, "eth_getBlockByNumber", hexutil.EncodeBig(number), true)
	return block, err
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func numberFromEnv(name string) *big.Int {
	return big.NewInt(must(strconv.ParseInt(os.Getenv(name), 10, 64)))
}

func pay(ctx context.Context, client *ethclient.Client) (*types.Receipt, error) {
	key := must(crypto.ToECDSA(common.FromHex(os.Getenv("PRIVATE_KEY"))))
	payee := common.HexToAddress(os.Getenv("PAYEE"))
	tx := types.MustSignNewTx(key, types.LatestSignerForChainID(must(client.ChainID(ctx))), &types.LegacyTx{
		Nonce:    must(client.PendingNonceAt(ctx, crypto.PubkeyToAddress(key.PublicKey))),
		GasPrice: must(client.SuggestGasPrice(ctx)),
		Gas:      21000,
		To:       &payee,
		Value:    numberFromEnv("WEI"),
	})
	if err := client.SendTransaction(ctx, tx); err != nil {
		return nil, err
	}
	return bind.WaitMined(ctx, client, tx.Hash())
}

func main() {
	ctx, number := context.Background(), numberFromEnv("BLOCK")
	client := must(ethclient.Dial(os.Getenv("RPC_URL")))
	fmt.Println(must(pay(ctx, client)).TxHash)

	if _, err := client.BlockByNumber(ctx, number); !errors.Is(err, types.ErrTxTypeNotSupported) {
		log.Fatalf("the manual says that BlockByNumber refuses a deposit, but its error is: %v", err)
	}
	block := must(blockByNumber(ctx, client, number))
	if must(client.HeaderByNumber(ctx, number)).Hash() != block.Hash {
		log.Fatal("the manual says that a header's computed hash is the block's, but it is not")
	}
	fmt.Println(block.Hash)
	for _, tx := range block.Transactions {
		fmt.Println(must(client.TransactionReceipt(ctx, tx.Hash)).TxHash, tx.From)
	}
}
