// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

interface IERC20 {
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
}

/// The twin of book.c, which has the rules.
contract Book {
    struct Order {
        address trader;
        uint64 price;
        uint64 amount;
    }

    IERC20[2] private _tokens;
    address private _operator = msg.sender;
    mapping(address => uint64[2]) public balanceOf;

    constructor(IERC20 base, IERC20 quote) {
        _tokens = [base, quote];
    }

    function deposit(uint256 asset, uint64 amount, address trader) external {
        require(_tokens[asset].transferFrom(msg.sender, address(this), amount));
        balanceOf[trader][asset] += amount;
    }

    function withdraw(uint256 asset, uint64 amount) external {
        balanceOf[msg.sender][asset] -= amount;
        require(_tokens[asset].transfer(msg.sender, amount));
    }

    function submit(bytes calldata orders) external returns (uint64 volume) {
        uint256 count = orders.length / 32;
        require(msg.sender == _operator && orders.length % 32 == 0 && count <= 256);
        Order[][2] memory book = [new Order[](count), new Order[](count)];
        uint256[2] memory depth;
        for (uint256 i = 0; i < orders.length; i += 32) {
            uint256 word = uint256(bytes32(orders[i:i + 32]));
            Order memory order = Order(address(uint160(word)), uint32(word >> 192), uint32(word >> 160));
            (uint256 own, uint256 other) = word >> 224 == 0 ? (0, 1) : (1, 0);
            while (order.amount > 0 && depth[other] > 0) {
                Order memory best = book[other][depth[other] - 1];
                if (own == 0 ? order.price < best.price : order.price > best.price) break;
                volume += own == 0 ? _trade(order, best, best.price) : _trade(best, order, best.price);
                if (best.amount == 0) --depth[other];
            }
            if (order.amount > 0) _rest(book[own], depth[own]++, order, own == 0);
        }
    }

    function _rest(Order[] memory side, uint256 place, Order memory order, bool buys) private pure {
        unchecked {
            for (; place > 0; --place) {
                Order memory ahead = side[place - 1];
                if (buys ? ahead.price < order.price : ahead.price > order.price) break;
                side[place] = ahead;
            }
            side[place] = order;
        }
    }

    function _trade(Order memory buy, Order memory sell, uint64 price) private returns (uint64 amount) {
        amount = buy.amount < sell.amount ? buy.amount : sell.amount;
        (uint64[2] storage buyer, uint64[2] storage seller) = (balanceOf[buy.trader], balanceOf[sell.trader]);
        if (buyer[1] < amount * price || buy.trader == sell.trader) return buy.amount = 0;
        if (seller[0] < amount) return sell.amount = 0;
        (buyer[0], buyer[1]) = (buyer[0] + amount, buyer[1] - amount * price);
        (seller[0], seller[1]) = (seller[0] - amount, seller[1] + amount * price);
        (buy.amount, sell.amount) = (buy.amount - amount, sell.amount - amount);
    }
}
