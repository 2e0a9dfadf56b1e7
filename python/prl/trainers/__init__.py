"""Other trainers as subjects of `prl advise --for`. All but snippets.py run in the user's interpreter."""
