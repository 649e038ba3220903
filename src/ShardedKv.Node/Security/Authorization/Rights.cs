using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The sum of what a caller's roles allow.</summary>
/// <remarks>The store's <see cref="ReservedKeys"/> are covered only by the empty prefix, and by a grant on the
/// <see cref="DataPart"/> that they belong to.</remarks>
internal sealed class Rights(Permissions permissions, ImmutableArray<Grant> grants)
{
    public static readonly Rights None = new(Permissions.None, []);
    public static readonly Rights All = Of([Role.Admin]);

    /// <summary>The locks of a part only let its writers take turns, so they come with the right to write.</summary>
    private readonly ImmutableArray<Grant> _onReserved =
    [
        .. from grant in grants
           from prefix in DataPart.Of(grant)?.KeyPrefixes ?? []
           select new Grant(
               prefix, grant.Rights.HasFlag(KeyRights.Write) ? grant.Rights | KeyRights.Lock : grant.Rights),
    ];

    public Permissions Permissions => permissions;

    public ImmutableArray<Grant> Grants { get; } = grants;

    public KeyRights OnAllKeys { get; } = Sum(grants.Where(grant => grant.Prefix.Length == 0));

    public KeyRights OnAnyKey { get; } = Sum(grants);

    public bool IsEmpty => permissions == Permissions.None && Grants.IsEmpty;

    public static Rights Of(ImmutableArray<Role> roles) => new(
        roles.Aggregate(Permissions.None, (all, role) => all | role.Permissions),
        [.. roles.SelectMany(role => role.Grants)]);

    /// <returns>The rights that the caller lacks for this part of a footprint.</returns>
    public KeyRights Missing(Touch touch)
    {
        if (touch.Subject == Subject.Lock)
        {
            return KeyRights.Lock & ~(touch.Range is { } names ? On(names) : On(touch.Key.Span));
        }

        var needed = (touch.Access.HasFlag(Access.Read) ? KeyRights.Read : KeyRights.None)
            | (touch.Access.HasFlag(Access.Write) ? KeyRights.Write : KeyRights.None);
        return needed & ~(touch.Range is { } range ? On(range) : On(touch.Key.Span));
    }

    public KeyRights On(ReadOnlySpan<byte> key)
    {
        var rights = OnAllKeys;
        foreach (var grant in ReservedKeys.Contains(key) ? _onReserved : Grants)
        {
            if (key.StartsWith(grant.Prefix))
            {
                rights |= grant.Rights;
            }
        }

        return rights;
    }

    public KeyRights On(DataPart part) => On(part.KeyPrefixes.First());

    private static KeyRights Sum(IEnumerable<Grant> grants) =>
        grants.Aggregate(KeyRights.None, (all, grant) => all | grant.Rights);

    /// <summary>A range counts as granted if it lies within one prefix.</summary>
    private KeyRights On(KeyRange range) => OnAllKeys | (range.From is { } from
        ? Sum((ReservedKeys.Contains(from.Span) ? _onReserved : Grants)
            .Where(grant => from.Span.StartsWith(grant.Prefix) && EndsWithin(range, grant.Prefix)))
        : KeyRights.None);

    private static bool EndsWithin(KeyRange range, byte[] prefix) =>
        prefix.Length == 0 || KeyRange.Prefix(Key.Of(prefix)).To is not { } end || range.To <= end;
}
