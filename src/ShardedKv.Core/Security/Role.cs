using System.Collections.Immutable;

namespace ShardedKv.Core.Security;

/// <summary>A named set of rights. It is part of the stored <see cref="AccessState"/>.</summary>
/// <param name="RateLimit">The most requests per second at each node, for each user with this role.</param>
internal sealed record Role(string Name, Permissions Permissions, ImmutableArray<Grant> Grants, int? RateLimit = null)
{
    public static readonly Role Admin = new("admin", Permissions.All, [new([], KeyRights.All)]);

    public static readonly ImmutableArray<Role> BuiltIn =
    [
        Admin,
        new("backup", Permissions.Backup | Permissions.Monitor, [new([], KeyRights.Read)]),
        new("monitor", Permissions.Monitor, []),
        new("operator", Permissions.Operate | Permissions.Monitor, []),
    ];
}

/// <summary>Rights on the keys and locks that begin with a prefix.</summary>
internal sealed record Grant(byte[] Prefix, KeyRights Rights);

/// <summary>The numbers are stored.</summary>
[Flags]
internal enum KeyRights
{
    None = 0,
    Read = 1,
    Write = 2,
    Lock = 4,
    All = Read | Write | Lock,
}

/// <summary>What a role may do with the cluster. The numbers are stored.</summary>
[Flags]
internal enum Permissions
{
    None = 0,
    Monitor = 1,
    Operate = 2,
    Backup = 4,
    Administer = 8,
    All = Monitor | Operate | Backup | Administer,
}
