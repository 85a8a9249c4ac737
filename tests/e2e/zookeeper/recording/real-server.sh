#!/bin/sh
# Runs a real ZooKeeper as it was set up for the recording, on loopback, in the foreground.
#   real-server.sh CLASSPATH EMPTY_DIR PORT
# The jars are Maven's org.apache.zookeeper:zookeeper:3.9.7, with metrics-core and snappy-java.
set -eu
classpath=$1 dir=$2 port=$3
mkdir -p "$dir"
cat > "$dir/zoo.cfg" <<END
tickTime=2000
dataDir=$dir
clientPortAddress=127.0.0.1
clientPort=$port
admin.enableServer=false
maxClientCnxns=0
4lw.commands.whitelist=*
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
END
cat > "$dir/jaas.conf" <<END
Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_carol="secret"; };
END
exec java -Xmx192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$classpath" \
  -Djava.security.auth.login.config="$dir/jaas.conf" -Dzookeeper.fips-mode=false \
  -Dzookeeper.extendedTypesEnabled=true -Dznode.container.checkIntervalMs=500 \
  -Dzookeeper.preAllocSize=4096 org.apache.zookeeper.server.quorum.QuorumPeerMain "$dir/zoo.cfg"
