"""The schema registry and Connect, through their real ports."""

import json
from urllib.error import HTTPError, URLError
from urllib.request import Request, urlopen

import pytest
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, SchemaRegistryError
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext


def order(*fields):
    schema = {"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}, *fields]}
    return Schema(json.dumps(schema), "AVRO")


def registry_client(kafka):
    return SchemaRegistryClient({"url": kafka.schema_registry_url, "max.retries": 0})


@pytest.mark.kafka(schema_registry=True)
def test_confluents_client_manages_subjects(kafka):
    registry = registry_client(kafka)
    optional, required = order({"name": "note", "type": "string", "default": ""}), order({"name": "n", "type": "int"})
    assert registry.register_schema("orders-value", order()) == 1
    assert not registry.test_compatibility("orders-value", required)
    with pytest.raises(SchemaRegistryError) as rejected:
        registry.register_schema("orders-value", required)
    assert rejected.value.http_status_code == 409
    assert registry.register_schema("orders-value", optional) == 2
    assert registry.get_versions("orders-value") == [1, 2]
    assert registry_client(kafka).lookup_schema("orders-value", optional).version == 2
    registry.set_compatibility("orders-value", "NONE")
    assert registry.get_compatibility("orders-value") == "NONE"
    assert registry.register_schema("orders-value", required) == 3
    assert registry.get_subjects() == ["orders-value"]
    assert registry.delete_subject("orders-value") == [1, 2, 3]
    with pytest.raises(SchemaRegistryError) as missing:
        registry.get_versions("orders-value")
    assert missing.value.error_code == 40401


@pytest.mark.kafka(schema_registry=True)
def test_an_avro_record_can_be_read_after_the_registry_restarts(kafka):
    context = SerializationContext("orders", MessageField.VALUE)
    serialize = AvroSerializer(registry_client(kafka), order())
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("orders", serialize({"item": "tea"}, context))
    assert producer.flush(60) == 0

    kafka.command("crash registry")
    kafka.advance("1s")
    with pytest.raises(URLError, match="refused"):
        urlopen(kafka.schema_registry_url)
    kafka.command("start registry")
    kafka.advance("5s")
    (record,) = kafka.records("orders", raw=True)
    assert AvroDeserializer(registry_client(kafka))(record.value, context) == {"item": "tea"}


@pytest.mark.kafka(connect=True)
def test_connects_rest_api_runs_a_sink(kafka):
    def call(method, path, body=None):
        data = body and json.dumps(body).encode()
        request = Request(kafka.connect_url + path, data, {"Content-Type": "application/json"}, method=method)
        with urlopen(request) as response:
            return response.status, json.loads(response.read() or "null")

    kafka.produce("orders", ["tea"])
    config = {"connector.class": "FileStreamSink", "file": "copy.txt", "topics": "orders"}
    config["value.converter"] = "org.apache.kafka.connect.storage.StringConverter"
    assert call("PUT", "/connectors/out/config", config)[0] == 201
    kafka.command("run until copied(out) = 1 within 60s")
    kafka.advance("1s")
    assert kafka.command("cat copy.txt").stdout == "tea\n"
    assert call("GET", "/connectors") == (200, ["out"])
    assert call("GET", "/connectors/out/status")[1]["tasks"][0]["state"] == "RUNNING"
    assert call("DELETE", "/connectors/out") == (204, None)
    with pytest.raises(HTTPError, match="404"):
        call("GET", "/connectors/out")
