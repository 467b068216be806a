# Prints the relative paths in a pom.xml as lines of "parent PATH", "module PATH" and "input PATH".
# read_pom in drivers/exec/source_references.cpp applies the same rules for the fingerprint.
BEGIN { RS = "<" }
{
  tag = name = $0
  sub(/>.*/, "", tag)
  sub(/^[^>]*>[ \t\r\n]*/, "", name)
  sub(/[ \t\r\n]+$/, "", name)
  sub(/^\$[{](project\.)?basedir[}]\//, "", name)
  if (name ~ /^\/|[$\n]/) name = ""
  lower = tolower(tag)
  is_input = lower ~ /(directory|dir|file|location|path|root|source|spec)$/ &&
    lower !~ /[\/ ]|output|test|generated|working|target/
}
tag == "resource" || tag == "/resource" { in_resource = tag == "resource" }
tag == "directory" { is_input = in_resource }
tag == "parent" { parent = "../pom.xml" }
tag ~ /^relativePath/ { parent = name; next }
tag == "module" && name != "" { print "module", name }
is_input && name != "" && name !~ /^target$|target\// { print "input", name }
END { if (parent != "") print "parent", parent }
