import java.math.BigDecimal;
import java.math.BigInteger;
import org.web3j.crypto.Credentials;
import org.web3j.protocol.Web3j;
import org.web3j.protocol.core.DefaultBlockParameter;
import org.web3j.protocol.core.methods.response.EthBlock.TransactionResult;
import org.web3j.protocol.core.methods.response.Transaction;
import org.web3j.protocol.http.HttpService;
import org.web3j.tx.RawTransactionManager;
import org.web3j.tx.Transfer;
import org.web3j.tx.response.PollingTransactionReceiptProcessor;
import org.web3j.utils.Convert;

/** web3j pays, and lists a block with requests from L1. See tests/tools/libraries.py. */
final class Client {
    private Client() {}

    private static String pay(Web3j web3j, Credentials credentials, String to, BigDecimal wei) throws Exception {
        long chainId = web3j.ethChainId().send().getChainId().longValueExact();
        var receipts = new PollingTransactionReceiptProcessor(web3j, 250, 2400);
        var manager = new RawTransactionManager(web3j, credentials, chainId, receipts);
        var receipt = new Transfer(web3j, manager).sendFunds(to, wei, Convert.Unit.WEI).send();
        return receipt.getTransactionHash();
    }

    static void main() throws Exception {
        var web3j = Web3j.build(new HttpService(System.getenv("RPC_URL")));
        var credentials = Credentials.create(System.getenv("PRIVATE_KEY"));
        IO.println(pay(web3j, credentials, System.getenv("PAYEE"), new BigDecimal(System.getenv("WEI"))));

        var number = DefaultBlockParameter.valueOf(new BigInteger(System.getenv("BLOCK")));
        var block = web3j.ethGetBlockByNumber(number, true).send().getBlock();
        IO.println(block.getHash());
        for (TransactionResult<?> result : block.getTransactions()) {
            var tx = (Transaction) result.get();
            var receipt = web3j.ethGetTransactionReceipt(tx.getHash()).send().getResult();
            IO.println(receipt.getTransactionHash() + " " + tx.getFrom());
        }
        web3j.shutdown();
    }
}
