using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Security;

/// <summary>The options that name a role's rights. Each has the name of its right in the HTTP API.</summary>
internal sealed class RightsOptions
{
    private readonly Option<string[]>[] _rights =
    [
        Right("--read", "Read, list and watch the keys"),
        Right("--write", "Write and delete the keys"),
        Right("--lock", "Use the locks"),
    ];

    private readonly Option<bool>[] _permissions =
    [
        new("--monitor") { Description = "See the cluster's status and metrics." },
        new("--operate") { Description = "Move shards, change groups, drain nodes and recover the cluster." },
        new("--backup") { Description = "Back up and restore. This also needs rights on all keys." },
        new("--administer") { Description = "Manage users, roles and tokens." },
    ];

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "The prefixes are given in base64url (RFC 4648 §5).",
    };

    public Command AddTo(Command command)
    {
        Array.ForEach<Option>([.. _rights, .. _permissions, _key64], command.Options.Add);
        return command;
    }

    public string[] Permissions(AccessCall call) => [.. _permissions.Where(call.Value).Select(WordOf)];

    public GrantDocument[] Grants(AccessCall call) =>
    [..
        from right in _rights
        from prefix in (call.Value(right) ?? []).Distinct()
        let bytes = prefix.Length == 0 ? [] : SharedOptions.KeyOf(prefix, call.Value(_key64)).Span.ToArray()
        select new GrantDocument { Prefix64 = new Base64Bytes(bytes), Rights = [WordOf(right)] }
    ];

    private static string WordOf(Option option) => option.Name.TrimStart('-');

    private static Option<string[]> Right(string name, string action) => new(name)
    {
        Description = $"{action} that begin with this prefix. There are no wildcards; '' means all. May be repeated.",
        HelpName = "prefix",
    };
}
