"""What is judged: the documents' figures and claims, and the criteria of each experiment."""
