using ShardedKv.Core.Requests;

namespace ShardedKv.Manual.Tests.Given;

public static class ReadOnlyNodes
{
    public static IKvStore store => null!;
}
