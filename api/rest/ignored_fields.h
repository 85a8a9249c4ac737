#pragma once

/// Warnings about fields that decide where traffic goes in Consul, but have no effect here. They
/// are accepted, because programs and files written for Consul contain them. Pure.

#include <string>
#include <vector>

#include "api/codec/json_value.h"
#include "api/http/message.h"

namespace conclave::api {

/// Sentences, each once. They contain no value of a request.
using FieldWarnings = std::vector<std::string>;

/// Adds a warning for each such field that has a value. nullptr has no fields.
/// `definition`: a service, or the node that a request registers.
void warn_of_mesh_fields(const JsonValue* definition, FieldWarnings& warnings);
/// `check`: as the catalog takes it.
void warn_of_check_fields(const JsonValue* check, FieldWarnings& warnings);
/// `query`: the `Service` of a prepared query.
void warn_of_query_fields(const JsonValue* query, FieldWarnings& warnings);

void add_warning(FieldWarnings& warnings, std::string sentence);

/// Adds the warnings to those in the header X-Conclave-Warning.
Response with_warnings(Response response, const FieldWarnings& warnings);

}  // namespace conclave::api
