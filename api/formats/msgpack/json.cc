#include <cstddef>
#include <string>
#include <utility>

#include "api/formats/msgpack/fields.h"

namespace conclave::api {

Result<JsonValue> read_msgpack_json(MsgpackReader& reader, int depth_max) {
  const auto head = reader.head();
  if (!head || depth_max == 0) return detail::no_msgpack("it", "value, or is nested too deeply");
  switch (head->kind) {
    case MsgpackKind::nil:
      return JsonValue();
    case MsgpackKind::boolean:
      return JsonValue(head->number != 0);
    case MsgpackKind::integer:
      if (head->is_negative) return JsonValue(static_cast<std::int64_t>(head->number));
      return JsonValue(head->number);
    case MsgpackKind::floating:
      return JsonValue(head->floating);
    case MsgpackKind::bytes: {
      const auto bytes = reader.take(head->number);
      if (!bytes) return detail::no_msgpack("it", "text");
      return JsonValue(std::string(*bytes));
    }
    case MsgpackKind::array: {
      JsonValue::Array array;
      for (std::uint64_t left = head->number; left > 0; --left) {
        CONCLAVE_TRY_ASSIGN(JsonValue element, read_msgpack_json(reader, depth_max - 1));
        array.push_back(std::move(element));
      }
      return JsonValue(std::move(array));
    }
    case MsgpackKind::map: {
      JsonValue::Object object;
      for (std::uint64_t left = head->number; left > 0; --left) {
        std::string name;
        CONCLAVE_TRY(read_msgpack(reader, name, "a name"));
        CONCLAVE_TRY_ASSIGN(JsonValue value, read_msgpack_json(reader, depth_max - 1));
        object.emplace_back(std::move(name), std::move(value));
      }
      return JsonValue(std::move(object));
    }
    case MsgpackKind::extension:
      break;
  }
  return detail::no_msgpack("it", "JSON value");
}

void write_msgpack_json(std::string& out, const JsonValue& json) {
  std::int64_t number = 0;
  if (const auto* text = json.if_string()) return append_msgpack(out, std::string_view(*text));
  if (const auto* flag = json.if_bool()) return append_msgpack(out, *flag);
  if (json.to_i64(number)) return append_msgpack(out, number);
  if (const auto* array = json.if_array()) {
    append_msgpack_array(out, array->size());
    for (const JsonValue& element : *array) write_msgpack_json(out, element);
  } else if (const auto* object = json.if_object()) {
    append_msgpack_map(out, object->size());
    for (const auto& [key, value] : *object) {
      append_msgpack(out, std::string_view(key));
      write_msgpack_json(out, value);
    }
  } else {
    append_msgpack_nil(out);
  }
}

}  // namespace conclave::api
