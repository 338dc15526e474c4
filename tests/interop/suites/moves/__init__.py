"""Generated runs of reassignment plans, and the independent client that judges them."""
