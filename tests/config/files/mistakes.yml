services:
  kafka:
    image: confluentinc/cp-kafka:7.6.0
    ports:
      - "9092:9092"
    env_file: kafka.env
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_LOG_MESSAGE_FORMAT_VERSION: "2.8"
      KAFKA_NUM_PARTITION: 3
      KAFKA_LOG_RETENTION_HOURS: forever
  zookeeper:
    image: confluentinc/cp-zookeeper:7.6.0
  shop:
    image: shop
    environment:
      KAFKA_BROKERS: localhost:9092
