# Runs before CPack builds the package. conclave.hcl is no conffile, because dpkg would stop an
# unattended upgrade with a question whenever both the operator and a release have changed it.
# postinst copies it from /usr/share instead.
set(root "${CPACK_TEMPORARY_DIRECTORY}/conclave")
file(RENAME "${root}/etc/conclave/conclave.hcl" "${root}/usr/share/conclave/conclave.hcl")
