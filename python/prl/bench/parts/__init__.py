"""`make bench FILTER=parts`: each part of the suite beside its library or its limit, and the page of these results."""
