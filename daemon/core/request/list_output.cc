#include "daemon/core/request/list_output.h"

#include <utility>

namespace conclave::daemon {

void ListOutput::spill() {
  if (error_) return text_.clear();
  if (!file_) file_ = spool_->create(client_);
  if (auto written = file_->append(text_); !written) error_ = std::move(written).error();
  text_.clear();
}

void ListOutput::overwrite(std::uint64_t offset, std::string_view bytes) {
  if (error_) return;
  const std::uint64_t spilled = size() - text_.size();
  if (offset >= spilled) {
    text_.replace(offset - spilled, bytes.size(), bytes);
  } else if (auto written = file_->overwrite(offset, bytes); !written) {
    error_ = std::move(written).error();
  }
}

Result<ListBody> ListOutput::finish() {
  if (file_ && !text_.empty()) spill();
  if (error_) return std::unexpected(std::move(*error_));
  ListBody body;
  if (file_) {
    file_->finish();
    body.spooled = std::move(file_);
  } else {
    body.text = std::make_shared<const std::string>(std::move(text_));
  }
  return body;
}

}  // namespace conclave::daemon
