import { buildModule } from "@nomicfoundation/hardhat-ignition/modules";

export default buildModule("Walk", (m) => {
  const counter = m.contract("Counter", [40]);
  const raise = m.call(counter, "raise", [2, "by Ignition"]);
  const copy = m.contract("Counter", [m.readEventArgument(raise, "Raised", "value")], { id: "Copy" });
  return { counter, copy };
});
