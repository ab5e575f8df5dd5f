# Three nodes with an anchor, an application, and a container that creates a topic.
x-kafka: &kafka
  image: apache/kafka:${KAFKA_TAG:-4.1.1}
x-environment: &environment
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: HOST://:9092,INTERNAL://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,HOST:PLAINTEXT"
  KAFKA_INTER_BROKER_LISTENER_NAME: 'INTERNAL'
  KAFKA_NUM_PARTITIONS: ${PARTITIONS:-4}
services:
  kafka-1:
    <<: *kafka
    ports: ["29092:9092"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:29092,INTERNAL://kafka-1:19092
  kafka-2:
    <<: *kafka
    ports:
      - 127.0.0.1:39092:9092/tcp
    environment:
      <<: *environment
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:39092,INTERNAL://kafka-2:19092
  kafka-3:
    <<: *kafka
    ports:
      - target: 9092
        published: 49092
    environment:
      <<: *environment
      KAFKA_NODE_ID: 3
      KAFKA_BROKER_RACK: c
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:49092,INTERNAL://:19092
  topics:
    <<: *kafka
    command: >
      sh -c "/opt/kafka/bin/kafka-topics.sh --bootstrap-server kafka-1:19092
      --create --topic orders --replication-factor 3"
  shop:
    build: .
    environment:
      - BOOTSTRAP_SERVERS=kafka-1:19092
