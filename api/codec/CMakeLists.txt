conclave_library(DEPS base_core api_model fmt::fmt Boost::headers ZLIB::ZLIB)
