#pragma once

/// Templated policies in Consul's snapshots.

#include "api/formats/msgpack/fields.h"
#include "api/model/acl.h"

namespace conclave::api {

/// Consul versions spell these field names differently, so both spellings are written.
template <>
struct MsgpackTable<AclTemplateVariables> {
  static constexpr auto fields() {
    using V = AclTemplateVariables;
    return api::FieldTable{field(0, "Name", &V::name, Show::omit_empty),
                           field(0, "name", &V::name, Show::omit_empty)};
  }
};

template <>
struct MsgpackTable<AclTemplatedPolicy> {
  static constexpr auto fields() {
    using P = AclTemplatedPolicy;
    return api::FieldTable{field(0, "Datacenters", &P::datacenters, Show::omit_empty),
                           field(0, "TemplateName", &P::template_name),
                           field(0, "TemplateVariables", &P::variables, Show::omit_empty)};
  }
};

}  // namespace conclave::api
