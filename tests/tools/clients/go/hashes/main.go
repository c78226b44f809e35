// Command hashes recomputes blocks with go-ethereum, for tests/lib/hashes.py.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"math/big"
	"os"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ethereum/go-ethereum/trie"
)

const depositType = 0x7e

// A list holds the encoded values of a trie.
type list [][]byte

func (l list) Len() int                           { return len(l) }
func (l list) EncodeIndex(i int, w *bytes.Buffer) { w.Write(l[i]) }

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func decode[T any](text json.RawMessage) *T {
	value := new(T)
	return must(value, json.Unmarshal(text, value))
}

func typed(fields ...any) []byte {
	return append([]byte{depositType}, must(rlp.EncodeToBytes(fields))...)
}

func encodeTransaction(text json.RawMessage) []byte {
	tx := decode[struct {
		Type, Gas   hexutil.Uint64
		SourceHash  common.Hash
		From        common.Address
		To          *hexutil.Bytes
		Mint, Value hexutil.Big
		Input       hexutil.Bytes
	}](text)
	if tx.Type != depositType {
		return must(decode[types.Transaction](text).MarshalBinary())
	}
	return typed(tx.SourceHash, tx.From, tx.To, (*big.Int)(&tx.Mint), (*big.Int)(&tx.Value), tx.Gas, false, tx.Input)
}

func encodeReceipt(receipt *types.Receipt) []byte {
	receipt.Bloom = types.CreateBloom(receipt)
	if receipt.Type != depositType {
		return must(receipt.MarshalBinary())
	}
	return typed(receipt.Status, receipt.CumulativeGasUsed, receipt.Bloom, receipt.Logs)
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var line struct {
			Block    json.RawMessage
			Receipts types.Receipts
		}
		must(0, input.Decode(&line))
		var transactions, receipts list
		for _, tx := range decode[struct{ Transactions []json.RawMessage }](line.Block).Transactions {
			transactions = append(transactions, encodeTransaction(tx))
		}
		for _, receipt := range line.Receipts {
			receipts = append(receipts, encodeReceipt(receipt))
		}
		fmt.Println(decode[types.Header](line.Block).Hash(), types.DeriveSha(transactions, trie.NewStackTrie(nil)),
			types.DeriveSha(receipts, trie.NewStackTrie(nil)), hexutil.Encode(types.MergeBloom(line.Receipts).Bytes()))
	}
}
