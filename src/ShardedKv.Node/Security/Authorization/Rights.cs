using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The sum of what a caller's roles allow.</summary>
/// <remarks>Only the empty prefix covers the store's <see cref="ReservedKeys"/>.</remarks>
internal sealed class Rights(Permissions permissions, ImmutableArray<Grant> grants)
{
    public static readonly Rights None = new(Permissions.None, []);
    public static readonly Rights All = Of([Role.Admin]);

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
        foreach (var grant in ReservedKeys.Contains(key) ? [] : Grants)
        {
            if (key.StartsWith(grant.Prefix))
            {
                rights |= grant.Rights;
            }
        }

        return rights;
    }

    private static KeyRights Sum(IEnumerable<Grant> grants) =>
        grants.Aggregate(KeyRights.None, (all, grant) => all | grant.Rights);

    /// <summary>A range counts as granted if it lies within one prefix.</summary>
    private KeyRights On(KeyRange range) => range.From is { } from && !ReservedKeys.Contains(from.Span)
        ? Sum(Grants.Where(grant => from.Span.StartsWith(grant.Prefix) && EndsWithin(range, grant.Prefix)))
        : OnAllKeys;

    private static bool EndsWithin(KeyRange range, byte[] prefix) =>
        prefix.Length == 0 || KeyRange.Prefix(Key.Of(prefix)).To is not { } end || range.To <= end;
}
