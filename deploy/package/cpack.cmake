# CPack reads this once for each package format.
set(component portable)
if(CPACK_GENERATOR STREQUAL "DEB")
  set(component system)
endif()
list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build)
set(CPACK_INSTALL_CMAKE_PROJECTS "${build};lockmark;${component};/")
# A tarball may be unpacked anywhere.
if(CPACK_GENERATOR STREQUAL "TGZ")
  set(CPACK_PACKAGING_INSTALL_PREFIX "")
endif()
