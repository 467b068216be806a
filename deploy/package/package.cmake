# Install rules and CPack settings. One build provides two alternative components:
#   system    uses the system's libraries: the .deb, and installs from source
#   portable  bundles its libraries: the tarball, the wheel and the .rpm
# Without --component, `cmake --install` installs `system`, or `portable` if LOCKMARK_STATIC is on.
set(lm_made ${CMAKE_BINARY_DIR}/installed)
set(lm_package ${PROJECT_SOURCE_DIR}/deploy/package)
# Of whoever builds the package, by the variables that Debian's own tools know.
set(LOCKMARK_MAINTAINER "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
if("$ENV{DEBFULLNAME}" STREQUAL "" OR "$ENV{DEBEMAIL}" STREQUAL "")
  set(LOCKMARK_MAINTAINER "lockmark maintainers <lockmark@packages.invalid>")
endif()

enable_language(C)
add_subdirectory(${lm_package}/portable)
include(${lm_package}/copyright.cmake)
set(lm_doc share/doc/lockmark)
set(lm_in_system COMPONENT system)
set(lm_in_portable COMPONENT portable)
if(LOCKMARK_STATIC)
  list(APPEND lm_in_system EXCLUDE_FROM_ALL)
else()
  list(APPEND lm_in_portable EXCLUDE_FROM_ALL)
endif()

# install_component(NAME PROGRAM SHIM_FOLDER ZSH_FOLDER): the files that both components have.
function(install_component name program shims zsh)
  set(in ${lm_in_${name}})
  install(TARGETS ${program} RUNTIME DESTINATION bin ${in})
  # Local servers preload these libraries. lockmark finds them relative to its own path.
  install(TARGETS lockmark_clock lockmark_links lockmark_session LIBRARY DESTINATION ${shims} ${in})

  install(CODE "set(lockmark ${CMAKE_CROSSCOMPILING_EMULATOR} \"$<TARGET_FILE:lockmark>\")
    set(made \"${lm_made}\")
    set(manual \"${lm_made}/manual\")
    set(source \"${PROJECT_SOURCE_DIR}\")" ${in})
  install(SCRIPT ${lm_package}/documents.cmake ${in})
  install(FILES ${lm_made}/lockmark.1.gz DESTINATION share/man/man1 ${in})
  install(FILES ${lm_made}/completion.bash DESTINATION share/bash-completion/completions
    RENAME lockmark ${in})
  install(FILES ${lm_made}/completion.zsh DESTINATION ${zsh} RENAME _lockmark ${in})
  install(FILES ${lm_made}/completion.fish DESTINATION share/fish/vendor_completions.d
    RENAME lockmark.fish ${in})

  install(SCRIPT ${lm_package}/manual.cmake ${in})
  install(DIRECTORY ${lm_made}/manual/ DESTINATION ${lm_doc} ${in})
  # After `sudo cmake --install`, the owner of the build folder could not remove this copy.
  install(CODE "file(REMOVE_RECURSE \"${lm_made}/manual\")" ${in})
  install(FILES ${lm_made}/changelog.gz ${lm_made}/${name}/copyright DESTINATION ${lm_doc} ${in})
  install(DIRECTORY dashboards/ DESTINATION share/lockmark/dashboards ${in}
    FILES_MATCHING PATTERN *.json PATTERN source EXCLUDE PATTERN testing EXCLUDE
    PATTERN preview EXCLUDE)
  install(DIRECTORY deploy/prometheus DESTINATION share/lockmark ${in}
    FILES_MATCHING PATTERN *.yml PATTERN rules_test.yml EXCLUDE)
  install(DIRECTORY deploy/grafana DESTINATION share/lockmark ${in})
  # The adapter helpers, and the sources that lockmark init and lockmark fetch use.
  install(DIRECTORY clients/ DESTINATION share/lockmark/clients ${in} USE_SOURCE_PERMISSIONS
    PATTERN README.md EXCLUDE PATTERN test_* EXCLUDE PATTERN __pycache__ EXCLUDE
    PATTERN node_modules EXCLUDE PATTERN .*_cache EXCLUDE)
endfunction()

if(lm_libstdcxx)
  set_target_properties(lockmark PROPERTIES
    INSTALL_RPATH "\$ORIGIN/../${lm_lib}" BUILD_WITH_INSTALL_RPATH ON)
  install(FILES ${lm_libstdcxx} DESTINATION ${lm_lib} ${lm_in_system})
endif()
write_copyright(${lm_made}/system/copyright FALSE)
install_component(system lockmark ${lm_lib} share/zsh/vendor-completions)
# Each release of Debian needs its own .deb, and its upgrade the next one's.
cmake_host_system_information(RESULT lm_release QUERY DISTRIB_VERSION_ID)
set(lm_debian_revision 1+deb${lm_release})
string(TIMESTAMP lm_date "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(${lm_package}/changelog.Debian.in ${lm_made}/changelog.Debian @ONLY)
install(FILES ${lm_made}/changelog.Debian.gz DESTINATION ${lm_doc} ${lm_in_system})

write_copyright(${lm_made}/portable/copyright TRUE)
install_component(portable lockmark_portable lib/lockmark share/zsh/site-functions)
install(FILES LICENSE DESTINATION ${lm_doc} ${lm_in_portable})
install(CODE "get_filename_component(root \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}\" ABSOLUTE)
  execute_process(COMMAND \"${lm_package}/portable/bundle\" \${root} \"${CMAKE_C_COMPILER}\"
    ${CMAKE_CROSSCOMPILING_EMULATOR} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND \"${lm_package}/portable/check-symbols\" ${LOCKMARK_GLIBC}
    \${root}/bin/lockmark \${root}/lib/lockmark COMMAND_ERROR_IS_FATAL ANY)
  set(packages \"${lm_compiled_in}\")
  set(architecture ${CMAKE_LIBRARY_ARCHITECTURE})" ${lm_in_portable})
install(SCRIPT ${lm_package}/licences.cmake ${lm_in_portable})

set(CPACK_PACKAGE_NAME lockmark)
set(CPACK_PACKAGE_VENDOR lockmark)
set(CPACK_PACKAGE_CONTACT "${LOCKMARK_MAINTAINER}")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "benchmark distributed locks on real clusters")
set(CPACK_PACKAGE_DESCRIPTION_FILE ${lm_package}/description.txt)
file(READ ${CPACK_PACKAGE_DESCRIPTION_FILE} CPACK_PACKAGE_DESCRIPTION)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PROJECT_CONFIG_FILE ${lm_package}/cpack.cmake)
string(TOLOWER "linux-${CMAKE_SYSTEM_PROCESSOR}" lm_system)
set(CPACK_PACKAGE_FILE_NAME lockmark-${PROJECT_VERSION}-${lm_system})

# The servers that lockmark can start are a choice of its user.
execute_process(COMMAND bash -c ". deploy/shell.sh; printf '%s, ' \"\${server_packages[@]}\""
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE lm_servers COMMAND_ERROR_IS_FATAL ANY)
string(REGEX REPLACE ", $" "" lm_servers "${lm_servers}")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE ${lm_debian_revision})
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "libsasl2-modules, libsasl2-modules-gssapi-mit")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "${lm_servers}")

set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_SUMMARY "Benchmark distributed locks on real clusters")
set(CPACK_RPM_PACKAGE_DESCRIPTION "${CPACK_PACKAGE_DESCRIPTION}")
set(CPACK_RPM_PACKAGE_GROUP Applications/Databases)
set(CPACK_RPM_PACKAGE_LICENSE "${lm_licences}")
# Its libraries are its own: nobody else may be given them, and it needs nobody else's.
set(CPACK_RPM_PACKAGE_AUTOREQPROV OFF)
set(CPACK_RPM_PACKAGE_REQUIRES "glibc >= ${LOCKMARK_GLIBC}, libgcc_s.so.1()(64bit)")
set(CPACK_RPM_SPEC_MORE_DEFINE "%define packager ${LOCKMARK_MAINTAINER}
%define _build_id_links none")
# Folders of others, in which it has a file.
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION /usr/share/man /usr/share/man/man1
  /usr/share/bash-completion /usr/share/bash-completion/completions /usr/share/zsh
  /usr/share/zsh/site-functions /usr/share/fish /usr/share/fish/vendor_completions.d)
include(CPack)
