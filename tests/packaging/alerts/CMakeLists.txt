# packaging/prometheus and packaging/grafana: alerts fire when they should, and only then.
add_test(NAME packaging_alerts
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/alerts_test.py" -v)
set_tests_properties(packaging_alerts PROPERTIES LABELS clients TIMEOUT 120)

if(TARGET conclave)
  foreach(file faults_test.py quiet_hour_test.py)
    string(REPLACE "_test.py" "" name ${file})
    add_test(NAME packaging_alerts_${name}
             COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${file}" -v)
    set_tests_properties(packaging_alerts_${name} PROPERTIES LABELS clients TIMEOUT 300)
    set_property(TEST packaging_alerts_${name} PROPERTY ENVIRONMENT
      "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
  endforeach()
endif()
