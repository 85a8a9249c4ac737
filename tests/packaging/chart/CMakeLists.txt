# packaging/helm: what it renders, and its pods as processes. On a real node: scripts/test-package.
conclave_process_test(NAME packaging_chart SCRIPT chart_test.py LABEL clients)
conclave_process_test(NAME packaging_chart_pods TIMEOUT 900
  SCRIPT pods_test.py LABEL clients ISOLATED TIER 3)
