from plots.released.studies.hosts import judge as judge
