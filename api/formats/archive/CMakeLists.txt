conclave_library(COLD DEPS base_core base_run api_model api_codec api_formats_etcd fmt::fmt)
