cmake_minimum_required(VERSION 3.25)
include(cmake/ChooseCompiler.cmake)
project(conclave VERSION 0.6.0 LANGUAGES CXX
        DESCRIPTION "Service discovery and distributed locks: a Consul-compatible daemon")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
option(BUILD_TESTING "Build the tests" ON)
include(Compiler)
include(Profile)
include(Dependencies)
include(Targets)

# Installing takes what is there, and builds nothing: packages need one program of many.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)

# One static library per folder; the order here is the order of the layers. Packages come after the
# program they hold.
foreach(folder
    cmake
    base/core base/run base/jobs base/net
    raft/core raft/wal raft/net raft/host
    api/model api/etcd api/zookeeper api/codec api/formats/msgpack api/query api/formats/hcl api/acl
    api/http
    api/http2 api/grpc api/audit api/admission api/rest api/ui api/rpc api/locks api/xds
    api/formats/archive api/formats/etcd api/cloud/aws api/cloud/object_store
    daemon/core/command daemon/core/store daemon/core/tables daemon/core/state daemon/core/quota
    daemon/ports/zookeeper/connection daemon/core/read daemon/core/snapshot
    daemon/core/consul_snapshot daemon/core/replica daemon/core/request daemon/core/expiry
    daemon/cluster/members daemon/cluster/security daemon/services/stream daemon/services/locks
    daemon/services/acl daemon/ports/etcd/service daemon/ports/etcd/snapshot
    daemon/cluster/federation daemon/ports/etcd/server daemon/ports/zookeeper/service
    daemon/ports/zookeeper/server daemon/services/agentless daemon/ports/http
    daemon/operations/subsystem daemon/operations/problems daemon/operations/backup
    daemon/operations/verification daemon/operations/space daemon/operations/trends
    daemon/operations/clients
    agent/rules agent/local agent/acl agent/link agent/checks agent/sync agent/dns agent/http
    agent/xds daemon/ports/dns daemon/server
    cli/agent/sockaddr cli/agent/discover cli/agent/config cli/peer_files cli/commands
    cli/offline cli/convert cli/wrapper cli/agent/process cli/setup
    packaging)
  add_subdirectory(${folder})
endforeach()

if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(raft/example)
  add_subdirectory(tests)
endif()
