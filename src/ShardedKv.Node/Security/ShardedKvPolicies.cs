using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Node;

/// <summary>
/// The names of the application's authorization policies that protect the store's endpoints. A request must meet the
/// policy for everything that it does, so a transaction that reads and writes needs both.
/// </summary>
/// <remarks>
/// <para>
/// Policies are checked when a request begins. A watch or an export ends when its login expires, but the store does not
/// learn of a login that the application revokes. The console needs <c>Read</c>, <c>Write</c> or <c>Operate</c>, and
/// sends a visitor who is not signed in to the application's sign-in page. Other requests get 401 or 403.
/// </para>
/// <para>
/// A user is known by the name identifier or <c>sub</c> claim, or else by name. Only the user who acquired a lock can
/// send its fencing token, which needs all nodes to be upgraded. To give other users other prefixes, map the endpoints
/// again under another path.
/// </para>
/// </remarks>
public sealed class ShardedKvPolicies
{
    /// <summary>The policy for reading, listing and watching keys.</summary>
    public required string Read { get; init; }

    /// <summary>The policy for writing and deleting keys, and for locks.</summary>
    public required string Write { get; init; }

    /// <summary>
    /// Limits <see cref="Read"/> to the keys that begin with one of these prefixes. Null allows all keys, including
    /// the events of Akka.Persistence, and an empty list allows none. A listing or a watch must lie within one prefix.
    /// </summary>
    /// <exception cref="ArgumentException">A prefix is empty or too long.</exception>
    public IReadOnlyList<string>? ReadPrefixes { get; init => field = Checked(value, nameof(ReadPrefixes)); }

    /// <summary>
    /// Limits <see cref="Write"/> to the keys and locks that begin with one of these prefixes. Null allows all of
    /// them, and an empty list allows none.
    /// </summary>
    /// <exception cref="ArgumentException">A prefix is empty or too long.</exception>
    public IReadOnlyList<string>? WritePrefixes { get; init => field = Checked(value, nameof(WritePrefixes)); }

    /// <summary>
    /// Limits <see cref="Read"/> to these journals, collections and queues, and to the keys under
    /// <see cref="ReadPrefixes"/> if that is set.
    /// </summary>
    public ShardedKvData? ReadData { get; init; }

    /// <summary>
    /// Limits <see cref="Write"/> in the same way. To repair one of them, a user must also be allowed to read it.
    /// </summary>
    public ShardedKvData? WriteData { get; init; }

    /// <summary>
    /// The policy for the cluster's status and metrics, and for changes to the cluster. A backup also needs
    /// <see cref="Read"/>, and a restore also needs <see cref="Write"/>. Both cover all keys, so
    /// <see cref="ReadPrefixes"/> and <see cref="WritePrefixes"/> do not limit a user who meets this policy.
    /// </summary>
    public required string Operate { get; init; }

    /// <summary>
    /// The policy for health checks, which also allows reading the metrics. If it is null, health checks need no
    /// login, and the metrics need <see cref="Operate"/>.
    /// </summary>
    public string? Health { get; init; }

    /// <summary>A setting that was left empty must not open all keys.</summary>
    private static ImmutableArray<string>? Checked(IReadOnlyList<string>? prefixes, string name) =>
        prefixes?.Any(prefix => string.IsNullOrEmpty(prefix) || Encoding.UTF8.GetByteCount(prefix) > Key.BytesMax) == true
            ? throw new ArgumentException(
                $"{name} has a prefix that is empty or longer than a key. Leave {name} out to allow all keys.", name)
            : prefixes?.ToImmutableArray();
}
