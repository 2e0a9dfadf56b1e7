"""The figures and further quantities of the suite's studies, and the templates of all pages."""
