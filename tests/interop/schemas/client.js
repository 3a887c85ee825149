// Writes and reads records with one of two registry clients for Node.js. schemas.sh describes the commands.
//   node client.js confluent|kafkajs write|read TOPIC...
import { Buffer } from "node:buffer";
import { log } from "node:console";
import { readFileSync } from "node:fs";
import { argv, env } from "node:process";

import { createFileRegistry, fromBinary, fromJson } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import kafkajs from "kafkajs";

/**
 * @typedef {object} Serde
 * @property {(topic: string, version: string) => Promise<Buffer>} serialize also registers the version's schema
 * @property {(topic: string, data: Buffer) => Promise<unknown>} deserialize
 */

const [library, command, ...topics] = argv.slice(2);
const url = String(env.REGISTRY);
const kafka = new kafkajs.Kafka({ brokers: [String(env.BOOTSTRAP)], logLevel: kafkajs.logLevel.NOTHING });

/** @param {string} name */
const load = (name) => readFileSync(`testdata/${name}`, "utf8");

/** @param {string} topic */
const typeOf = (topic) => (topic.endsWith(".avsc") ? "AVRO" : topic.endsWith(".json") ? "JSON" : "PROTOBUF");

/**
 * Returns the schema and the value of a version, and the subject to which the schema refers.
 * @param {string} topic
 * @param {string} version
 */
function loadVersion(topic, version) {
  const extension = topic.split(".")[1];
  const subject = `address.${extension}`;
  return {
    subject,
    schema: load(`order-${version}.${extension}`),
    references: [{ name: extension === "avsc" ? "shop.Address" : subject, subject, version: 1 }],
    value: JSON.parse(load(`value-${version}.json`)),
  };
}

/** @returns {Promise<Serde>} */
async function confluentSerde() {
  const { default: sr } = await import("@confluentinc/schemaregistry");
  const client = new sr.SchemaRegistryClient({ baseURLs: [url] });
  const deserializers = {
    AVRO: new sr.AvroDeserializer(client, sr.SerdeType.VALUE, {}),
    JSON: new sr.JsonDeserializer(client, sr.SerdeType.VALUE, { validate: true }),
    PROTOBUF: new sr.ProtobufDeserializer(client, sr.SerdeType.VALUE, {}),
  };
  return {
    async serialize(topic, version) {
      const { subject, schema, references, value } = loadVersion(topic, version);
      const schemaType = typeOf(topic);
      if (schemaType === "PROTOBUF") {
        const files = fromBinary(FileDescriptorSetSchema, readFileSync(`order-${version}.binpb`));
        const order = createFileRegistry(files).getMessage("shop.Order");
        if (!order) throw new Error("the descriptors lack shop.Order");
        const serializer = new sr.ProtobufSerializer(client, sr.SerdeType.VALUE, { autoRegisterSchemas: true });
        serializer.registry.add(order);
        return serializer.serialize(topic, fromJson(order, value));
      }
      await client.register(subject, { schemaType, schema: load(subject) });
      const useSchemaId = await client.register(`${topic}-value`, { schemaType, schema, references });
      const Serializer = schemaType === "AVRO" ? sr.AvroSerializer : sr.JsonSerializer;
      return new Serializer(client, sr.SerdeType.VALUE, { useSchemaId }).serialize(topic, value);
    },
    deserialize: (topic, data) => deserializers[typeOf(topic)].deserialize(topic, data),
  };
}

/** @returns {Promise<Serde>} */
async function kafkajsSerde() {
  const { SchemaRegistry, SchemaType } = await import("@kafkajs/confluent-schema-registry");
  const client = new SchemaRegistry({ host: url });
  return {
    async serialize(topic, version) {
      const { subject, schema, references, value } = loadVersion(topic, version);
      const type = SchemaType[typeOf(topic)];
      await client.register({ type, schema: load(subject) }, { subject });
      const { id } = await client.register({ type, schema, references }, { subject: `${topic}-value` });
      const data = await client.encode(id, value);
      if (type !== SchemaType.PROTOBUF) return data;
      // The library omits the message indexes after the header. A zero byte stands for the first message.
      return Buffer.concat([data.subarray(0, 5), Buffer.of(0), data.subarray(5)]);
    },
    deserialize: (_, data) => client.decode(data),
  };
}

/** @param {Serde} serde */
async function write(serde) {
  const producer = kafka.producer();
  await producer.connect();
  for (const topic of topics) {
    for (const version of ["1", "2"]) {
      await producer.send({ topic, messages: [{ value: await serde.serialize(topic, version) }] });
    }
    await serde.serialize(topic, "incompatible").catch((error) => {
      if (error.status !== 409) throw error;
      log(topic, "refused:", error.message);
    });
  }
  await producer.disconnect();
}

/** @param {Serde} serde */
async function read(serde) {
  const consumer = kafka.consumer({ groupId: library, maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topics, fromBeginning: true });
  /** @type {import("kafkajs").EachMessagePayload[]} */
  const records = [];
  await new Promise((resolve, reject) => {
    consumer
      .run({
        async eachMessage(record) {
          if (records.push(record) === 2 * topics.length) resolve(undefined);
        },
      })
      .catch(reject);
  });
  await consumer.disconnect();
  records.sort((a, b) => topics.indexOf(a.topic) - topics.indexOf(b.topic));
  for (const { topic, message } of records) {
    const value = message.value && (await serde.deserialize(topic, message.value));
    log(JSON.stringify(value, (key, member) => (key === "$typeName" ? undefined : member)));
  }
}

const serde = await (library === "confluent" ? confluentSerde() : kafkajsSerde());
await (command === "write" ? write(serde) : read(serde));
