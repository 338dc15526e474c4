"""Laws that the commands of `kr` obey on generated states, also when their runs are disturbed."""
