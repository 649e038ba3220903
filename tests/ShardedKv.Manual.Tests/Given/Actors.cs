using ShardedKv.Core.Requests;

namespace ShardedKv.Manual.Tests.Given;

public static class Actors
{
    public static IKvStore store => null!;
}
