conclave_library(HOT DEPS base_core base_run fmt::fmt PkgConfig::LMDB)
