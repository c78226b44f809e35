import assert from "node:assert/strict";
import { upgrades } from "@openzeppelin/hardhat-upgrades";
import hre from "hardhat";

const connection = await hre.network.create();
const { deployProxy, upgradeProxy, erc1967 } = await upgrades(hre, connection);
const factory = connection.ethers.getContractFactory;

const proxy = await (await deployProxy(await factory("Stock"), [21])).waitForDeployment();
const first = await erc1967.getImplementationAddress(proxy.target);
await assert.rejects(upgradeProxy(proxy, await factory("ShiftedStock")), /storage layout is incompatible/);
const upgraded = await upgradeProxy(proxy, await factory("DoublingStock"), { call: "double" });
await upgraded.deployTransaction.wait();
assert.notEqual(await erc1967.getImplementationAddress(proxy.target), first);
assert.equal(await upgraded.count(), 42n);
