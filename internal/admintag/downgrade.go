package admintag

// OldestReleaseTag adds to DescribeCluster the oldest release to which the cluster may go back, as a string.
const OldestReleaseTag JSONTag = tag + 7
