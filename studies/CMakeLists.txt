foreach(study IN ITEMS audit capacity claims faults gate table what_if)
  add_subdirectory(${study})
endforeach()
