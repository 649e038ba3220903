using System.Diagnostics.CodeAnalysis;

namespace ShardedKv.Raft;

/// <summary>
/// Provides assertions that also run in Release builds. A failed assertion means a bug in this library, and the replica
/// must stop.
/// </summary>
internal static class Invariant
{
    /// <param name="condition">If it is false, the method throws <see cref="InvariantException"/>.</param>
    /// <param name="reason">Describes what should have held. Pass a constant, so that the hot path builds no
    /// strings.</param>
    public static void Holds([DoesNotReturnIf(false)] bool condition, string reason)
    {
        if (!condition)
        {
            throw new InvariantException(reason);
        }
    }
}
