#pragma once

/// The large structs that many folders encode. Their codecs are instantiated once, in
/// api/model/record.cc and api/codec/shared_structs.cc, and not in every source that uses them.
/// A struct that is not listed here works too; its users only compile more slowly.

/// Calls the macro `X` for each struct that is stored as a record.
#define CONCLAVE_FOR_STORED_STRUCTS(X) \
  X(AclAuthMethod)                     \
  X(AclBindingRule)                    \
  X(AclPolicy)                         \
  X(AclRole)                           \
  X(AclToken)                          \
  X(HealthCheck)                       \
  X(Node)                              \
  X(NodeService)                       \
  X(PreparedQuery)                     \
  X(Session)

/// Calls the macro `X` for each struct that is read and written as JSON.
#define CONCLAVE_FOR_JSON_STRUCTS(X) \
  CONCLAVE_FOR_STORED_STRUCTS(X)     \
  X(CheckDefinition)                 \
  X(ServiceDefinition)

namespace conclave::api {

#define CONCLAVE_DECLARE_STRUCT(T) struct T;
CONCLAVE_FOR_JSON_STRUCTS(CONCLAVE_DECLARE_STRUCT)

}  // namespace conclave::api
