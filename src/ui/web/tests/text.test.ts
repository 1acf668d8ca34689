// Addresses, commands, numbers and charts' columns.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import type { Model } from "../api";
import { toColumns } from "../components/series";
import { noFilter } from "../matrix/filter";
import { href, parseRoute, tokenIn } from "../route";
import { commandsFor, quote } from "../text/commands";
import { copiesByWorker, copyLabel, describeCopy } from "../text/copies";
import { ago, bytes, decimal, percent, seconds, withoutCause } from "../text/format";
import { loadedText, reasonText, requestsOf } from "../text/state";
import { awkwardText, model, seeded } from "./fixtures";

test("any text survives an address, and any address is a route", () => {
  const random = seeded(3);
  for (let round = 0; round < 500; round++) {
    const [namespace, name] = [awkwardText(random), awkwardText(random)];
    const filter = { ...noFilter, q: name, base: namespace };
    assert.deepEqual(parseRoute(href.model({ namespace, name })), {
      screen: "model",
      model: { namespace, name },
    });
    assert.deepEqual(parseRoute(href.matrix(filter)), { screen: "matrix", filter });
    assert.deepEqual(parseRoute(href.playground(name)), { screen: "playground", model: name });
    assert.match(parseRoute(`#/models/a/${name}`).screen, /^(model|unknown)$/);
  }
});

test("wrong addresses fall back", () => {
  assert.deepEqual(parseRoute(""), { screen: "overview" });
  assert.deepEqual(parseRoute("#/models/a/%"), { screen: "unknown" });
  assert.deepEqual(parseRoute("#/adapters?state=constructor&order=x"), {
    screen: "matrix",
    filter: noFilter,
  });
  assert.equal(href.matrix(noFilter), "#/adapters");
  assert.deepEqual(["#token=abc", "#/adapters?token=abc"].map(tokenIn), ["abc", undefined]);
});

test("a shell reads a quoted word back unchanged", () => {
  const random = seeded(4);
  const words = ["", ...Array.from({ length: 200 }, () => awkwardText(random))];
  const printed = execFileSync("sh", ["-c", `printf '%s|' ${words.map(quote).join(" ")}`], {
    encoding: "utf8",
  });
  assert.deepEqual(printed.split("|").slice(0, -1), words);
});

test("commands fit the model's state and name its cluster", () => {
  const commands = (members: Partial<Model>, hasHistory = false) =>
    commandsFor({ plugin: "kd", clusterFlags: " --context c" }, model("m", members), hasHistory)
      .slice(0, -1)
      .map(({ command }) => /^kd (.*) -n team --context c$/.exec(command)?.[1]);
  const canary = { source: "", wantedWeight: 10, weight: 10, ready: true };
  assert.deepEqual(commands({}, true), ["canary set m URI --weight 10", "rollout undo m"]);
  assert.deepEqual(commands({ warnings: ["x"] }), ["why m", "canary set m URI --weight 10"]);
  assert.deepEqual(commands({ lora: false, health: "Failed" }), ["why m"]);
  assert.deepEqual(commands({ canary }), ["canary set m --weight 50", "canary promote m", "canary abort m"]);
  assert.deepEqual(commands({ canary: { ...canary, ready: false } }), ["why m", "canary abort m"]);
});

test("copies are described in words", () => {
  const fetching = {
    worker: 1,
    state: "Fetching",
    role: "Canary",
    bytesDone: 1023,
    bytesTotal: 1024,
  } as const;
  const copies = copiesByWorker(model("m", { copies: [fetching, 1] })).get(1) ?? [];
  assert.deepEqual(copies.map(copyLabel), ["Loaded", "Canary 99%"]);
  assert.deepEqual(copies.map(describeCopy), ["Loaded", "Canary 99% fetched: 1,023 B of 1 KiB"]);
  assert.equal(describeCopy({ state: "Failed", role: "Kept", reason: "RankTooHigh" }), "Failed: RankTooHigh");
});

test("a row says where an adapter is loaded", () => {
  const fetching = { worker: 2, state: "Fetching", role: "Kept", bytesDone: 1, bytesTotal: 4 } as const;
  const cases: [Partial<Model>, number, string][] = [
    [{ copies: [1] }, 1, "Yes"],
    [{ copies: [1, { worker: 1, state: "Loaded", role: "Canary" }] }, 2, "On 1 of 2 workers"],
    [{ policy: "OnDemand", copies: [{ worker: 1, state: "Loaded", role: "Demand" }] }, 1, "Yes"],
    [{ policy: "OnDemand" }, 1, "When called"],
    [{ policy: "OnDemand", health: "Failed" }, 1, "No"],
    [{ health: "Idle" }, 0, "When called"],
    [{ copies: [1, fetching] }, 2, "Fetching 25%"],
  ];
  for (const [members, workers, text] of cases) assert.equal(loadedText(model("m", members), workers), text);
});

test("a warning is named beside Ready, and does not hide a failure", () => {
  const states: Partial<Model>[] = [
    {},
    { warnings: ["x"] },
    { warnings: ["x"], health: "Failed", reason: "NoSpace" },
    { warnings: ["x"], health: "Idle", reason: "Waking" },
  ];
  assert.deepEqual(
    states.map((members) => reasonText(model("m", members))),
    ["Ready", "Ready, with a warning", "NoSpace", "Waking, with a warning"],
  );
});

test("requests are 0 only if a gateway has seen none", () => {
  const uses: Partial<Model>[] = [
    {},
    { watchedSince: 1 },
    { watchedSince: 1, lastUsed: 2 },
    { lastUsed: 2, requests: 3 },
  ];
  assert.deepEqual(
    uses.map((members) => requestsOf(model("m", members))),
    [undefined, 0, undefined, 3],
  );
});

test("numbers are short, and small ones are not zero", () => {
  assert.deepEqual([0, 0.001, 0.25, 12.34, 12345.6].map(decimal), ["0", "<0.01", "0.25", "12.3", "12,346"]);
  assert.deepEqual([undefined, 0.29, 0.999, 1].map(percent), ["–", "29%", "99%", "100%"]);
  assert.deepEqual([undefined, 0.0425, 2.5].map(seconds), ["–", "42.5 ms", "2.5 s"]);
  assert.deepEqual([0, 1536, 2 ** 30].map(bytes), ["0 B", "1.5 KiB", "1 GiB"]);
  assert.deepEqual(
    [-9, 59, 3600].map((age) => ago(0, age * 1000)),
    ["just now", "59 s ago", "1 h ago"],
  );
});

test("a chart has gaps where nothing was measured", () => {
  const samples = [{ time: 0, value: 0 }, { time: 2000 }, { time: 60_000, value: 3 }];
  assert.deepEqual(toColumns(samples, [(sample) => sample.value]), [
    [0, 2, 2.001, 60],
    [0, null, null, 3],
  ]);
});

test("a long cause is shown once", () => {
  const cause = "Failed to download LoRA: there is no adapter at s3://b/$&";
  assert.equal(
    withoutCause(`w-0: Denied: ${cause}; w-1: ${cause}`, `w-0: ${cause}`),
    "w-0: Denied: (see above); w-1: (see above)",
  );
  assert.equal(withoutCause("Loading, Loading", "w-0: Loading"), "Loading, Loading");
  assert.equal(withoutCause(cause, undefined), cause);
});
