# Runs the commands of the tour in docs/start/tour.md verbatim.
conclave_process_test(NAME readme_tour SCRIPT readme_tour_test.py)
# Runs the README's first command, scripts/run.
conclave_process_test(NAME readme_first_start SCRIPT first_start_test.py)
conclave_process_test(NAME readme_cmake SCRIPT cmake_test.py)
conclave_process_test(NAME readme_scripts SCRIPT scripts_test.py)
conclave_process_test(NAME readme_examples SCRIPT examples_test.py TIER 1)
conclave_process_test(NAME readme_index SCRIPT index_test.py)
conclave_process_test(NAME readme_figures SCRIPT figures_test.py)
