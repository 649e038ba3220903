using ShardedKv.Core.Operations;

namespace ShardedKv.Manual.Tests.Given;

public static class Backups
{
    public static IClusterOperator cluster => null!;
}
