foreach(language IN ITEMS python java go node)
  end_to_end_test(${language}_project_test SOURCES project_test.cpp LABELS interop LONG
    DEFINES PROJECT_TEST="tests/projects/${language}_project_test.py")
endforeach()
