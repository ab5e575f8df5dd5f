#!/usr/bin/env bash
# A session of Kafka Terrarium, done again on a real Apache Kafka. It needs Docker, and docker-compose.yml beside it.
# Real tools take seconds to start, so moments shift. A command that fails does not end the script.
set -u
cd "$(dirname "$0")" || exit
SERVERS=@SERVERS@

# Runs one of Kafka's tools.
kafka() { docker compose exec -T -w /tmp tools "/opt/kafka/bin/$1" "${@:2}"; }
# Writes a file for the tools.
write_file() { docker compose exec -T -w /tmp tools tee "$1" >/dev/null; }
# Starts a client in a container of its own. `docker logs terrarium-NAME` shows what it prints.
client() { docker compose run -d --name "terrarium-$1" tools "/opt/kafka/bin/$2" "${@:3}"; }

docker compose up -d || exit
echo 'Waiting for the brokers.'
until [ "$(kafka kafka-broker-api-versions.sh --bootstrap-server "$SERVERS" 2>/dev/null | grep -c '(id: ')" -ge @BROKERS@ ]; do
  sleep 1
done

