foreach(study IN ITEMS audit capacity claims faults gate table)
  add_subdirectory(${study})
endforeach()
