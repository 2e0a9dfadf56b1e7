"""Hosts Gymnasium environments for one worker of prl (envs/external/).

It runs in the user's interpreter, so it needs nothing but Gymnasium and NumPy.
"""
