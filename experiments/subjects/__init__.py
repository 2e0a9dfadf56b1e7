"""Programs other than prl that studies measure: the documents' own, and what they share with benchmarks/peers."""
