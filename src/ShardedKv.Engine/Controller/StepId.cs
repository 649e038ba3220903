using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Derives deterministic request IDs for the controller's commands, so that g0 recognizes a repeated
/// proposal.</summary>
internal static class StepId
{
    /// <summary>Returns an ID that also depends on the epoch and the holder. So a step that was refused under an old
    /// epoch is a new request under the next.</summary>
    public static RequestId Of(MetaState state, PlannerSettings settings, string step, long ordinal) =>
        Of($"{state.Cluster}/{step}/{ordinal}/{state.Epoch}/{settings.Holder}");

    /// <summary>Returns an ID for a step that is harmless if applied twice, and that may be refused for a temporary
    /// reason, such as a drain that begins just before it arrives. The meta group remembers a refusal under the
    /// request's ID, so the step gets a new ID with each version of the state.</summary>
    public static RequestId OfAttempt(MetaState state, PlannerSettings settings, string step) =>
        Of(state, settings, step, state.Version);

    /// <summary>Returns an ID that is the same for every controller and epoch.</summary>
    public static RequestId Of(MetaState state, string step, long ordinal) => Of($"{state.Cluster}/{step}/{ordinal}");

    private static RequestId Of(string text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), hash);
        return new RequestId(new Guid(hash[..16], bigEndian: true));
    }
}
