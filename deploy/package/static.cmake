# Selects what `cmake --install` installs by default. See package.cmake.
option(LOCKMARK_STATIC "Install the portable program with its bundled libraries" OFF)
