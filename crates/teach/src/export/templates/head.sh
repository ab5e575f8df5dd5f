#!/usr/bin/env bash
# Replays a Kafka Terrarium session on real Apache Kafka. It needs Docker, and docker-compose.yml in the same directory.
# Real tools take seconds to start, so the timing will differ. The script continues if a command fails.
set -u
cd "$(dirname "$0")" || exit
@SERVERS@
# Runs one of Kafka's tools.
kafka() { docker compose exec -T -w /tmp tools "/opt/kafka/bin/$1" "${@:2}"; }
# Writes a file for the tools, and creates its directory.
write_file() { docker compose exec -T -u root -w /tmp tools sh -c 'mkdir -p -- "$(dirname -- "$1")" && cat > "$1"' sh "$1"; }
# Starts a client in its own container. To see its output, run `docker logs terrarium-NAME`.
client() { docker compose run -d --name "terrarium-$1" tools "/opt/kafka/bin/$2" "${@:3}"; }
# Waits up to three minutes for the cluster at $1 to have $2 brokers.
wait_for() {
  SECONDS=0
  until [ "$(kafka kafka-broker-api-versions.sh --bootstrap-server "$1" 2>/dev/null | grep -c '(id: ')" -ge "$2" ]; do
    if [ "$SECONDS" -ge 180 ]; then
      echo "The brokers didn't start. To see why, run: docker compose logs" >&2
      exit 1
    fi
    sleep 1
  done
}

docker compose up -d || exit
echo 'Waiting for the brokers.'
