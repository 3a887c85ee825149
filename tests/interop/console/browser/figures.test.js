// The figures on the pages must equal those that an independent client gets through the Kafka protocol.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { complaints, eventually, open, start } from "./stage.js";

/**
 * @typedef {{leader: number, replicas: number[], isr: number[], start: number, end: number}} Partition
 * @typedef {object} Figures
 * @property {Record<string, Partition[]>} topics
 * @property {Record<string, number[]>} lag
 * @property {number} connections
 */

/** @type {import("./stage.js").Stage} */
let stage;
/** @type {Awaited<ReturnType<typeof open>>} */
let chromium;
/** @type {import("playwright-core").Page} */
let page;
/** @type {string[]} */
let heard;
before(async () => {
  [stage, chromium] = await Promise.all([start("-still"), open()]);
  page = await chromium.browser.newPage();
  heard = complaints(page);
});

after(async () => {
  await chromium?.end();
  await stage?.end();
  assert.deepEqual(heard, [], "complaints of the pages");
});

/**
 * Loads a page and the protocol's figures until check passes. Some figures of a page are sampled, and leaders
 * may move, so the first attempt can differ.
 * @param {string} path
 * @param {(kafka: Figures) => Promise<void>} check
 */
function compare(path, check) {
  return eventually(async () => {
    const kafka = JSON.parse(await stage.tell("figures"));
    assert.ok(kafka.topics, kafka);
    await page.goto(stage.consoles[1] + path);
    await check(kafka);
  });
}

const sum = (/** @type {number[]} */ numbers = []) => numbers.reduce((a, b) => a + b, 0);
const records = (/** @type {Partition[]} */ partitions) => sum(partitions.map((p) => p.end - p.start));
const parse = (/** @type {string} */ text) =>
  (/^\d[\d\s]*$/.test(text) ? Number(text.replace(/\s/g, "")) : text);

/** @param {string} label */
async function figure(label) {
  return parse(await page.locator(`dt:text-is("${label}") + dd`).innerText());
}

/**
 * Returns some columns of the first table that has all of them, with numbers as numbers.
 * @param {string[]} headings
 */
async function columns(...headings) {
  const tables = await page.evaluate(() => [...document.querySelectorAll("table")].map((table) =>
    [...table.rows].map((row) => [...row.cells].map((cell) => cell.textContent.trim()))));
  const [head = [], ...rows] = tables.find(([first]) => headings.every((one) => first?.includes(one))) ?? [];
  return rows.map((row) => headings.map((one) => parse(row[head.indexOf(one)] ?? "")));
}

/**
 * Asserts that the page lists the groups that have at least a lag of least, the largest lag first.
 * @param {Figures} kafka
 * @param {number} least
 */
async function assertGroups(kafka, least) {
  // Pages escape control characters in the rest of the hostile name.
  const firstWord = (/** @type {unknown} */ name) => String(name).split(" ")[0];
  const want = Object.entries(kafka.lag).filter(([, lag]) => sum(lag) >= least)
    .sort(([, a], [, b]) => sum(b) - sum(a)).map(([name, lag]) => [firstWord(name), sum(lag)]);
  assert.deepEqual((await columns("Group", "Lag")).map(([name, lag]) => [firstWord(name), lag]), want);
}

// This test comes first, because other pages make the console a second Kafka client.
test("overview", () => compare("/", async (kafka) => {
  const topics = Object.values(kafka.topics);
  assert.equal(await page.locator(".health p").innerText(),
    `3 nodes, ${topics.length} topics, ${topics.flat().length} partitions`);
  assert.equal(await figure("Consumer lag"), sum(Object.values(kafka.lag).flat()));
  assert.equal(await figure("Under-replicated"), topics.flat().filter((p) => p.isr.length < 3).length);
  await assertGroups(kafka, 1);
  assert.equal(await figure("Clients"), 1);
  assert.equal(await page.getByRole("link", { name: `${kafka.connections} connections` }).count(), 1);
}));

test("topics", () => compare("/topics", async (kafka) => {
  assert.deepEqual(await columns("Topic", "Partitions", "Replicas", "Records (at most)"),
    Object.entries(kafka.topics)
      .map(([name, all]) => [name, all.length, all[0]?.replicas.length, records(all)]));
}));

test("topic", () => compare("/topics/orders", async ({ topics: { orders = [] } }) => {
  assert.equal(await figure("Records (at most)"), records(orders));
  const sorted = (/** @type {unknown[]} */ row) => row.map((cell) => String(cell).split(/, ?/).sort());
  const shown = await columns("Partition", "Leader", "Replicas", "ISR", "Start offset", "End offset");
  assert.deepEqual(shown.map(sorted),
    orders.map((p, i) => sorted([i, p.leader, p.replicas, p.isr, p.start, p.end])));
}));

test("groups", () => compare("/groups?sort=-lag", (kafka) => assertGroups(kafka, 0)));

for (const { kind, name, total } of [
  { kind: "consumer group", name: "search-index", total: 240 },
  { kind: "group with partitions that have no commit", name: "partial", total: 991 },
  { kind: "share group", name: "mailers", total: 470 },
]) {
  test(kind, () => compare(`/groups/${name}`, async (kafka) => {
    assert.equal(sum(kafka.lag[name]), total);
    assert.equal(await figure("Lag"), total);
    assert.deepEqual((await columns("Partition", "Lag")).sort(), kafka.lag[name]?.map((lag, i) => [i, lag]));
    assert.equal(parse(await page.getByRole("figure", { name: "Lag" }).locator("b").innerText()), total);
  }));
}

test("clients", () => compare("/clients?q=observer", async (kafka) => {
  assert.deepEqual(await columns("Client ID", "Nodes", "Connections"),
    [["observer", "1, 2, 3", kafka.connections]]);
  await page.getByRole("link", { name: "observer" }).click();
  await page.waitForURL(/connections/);
  assert.equal((await columns("Address")).length, kafka.connections);
}));
