conclave_library(DEPS base_core base_run base_net api_model Boost::headers fmt::fmt)
target_compile_definitions(api_http PRIVATE BOOST_BEAST_SEPARATE_COMPILATION)
