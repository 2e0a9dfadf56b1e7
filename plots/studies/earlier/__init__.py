"""The code that draws stored records of a study's earlier design, whose file is in experiments/released/."""
