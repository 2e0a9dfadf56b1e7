# Adds up the last lines of pytest in ctest's log, since ctest counts a whole file of tests as one.
/^[0-9]+ (passed|skipped).* in [0-9.]+s/ {
  for (word = 2; word <= NF; word++) {
    if ($word ~ /^passed/) passed += $(word - 1)
    if ($word ~ /^skipped/) skipped += $(word - 1)
  }
}
END { printf "Within those, %d Python tests passed, and %d were skipped.\n", passed, skipped }
