"""Tables as views of estimates."""
