"""The numbers, tables and figures of a study's page. plots/templates/standard/ has its sentences."""
