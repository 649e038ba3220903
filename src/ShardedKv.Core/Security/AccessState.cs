using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardedKv.Core.Security;

/// <summary>The cluster's users, roles and tokens. The meta group and backups store it as JSON.</summary>
/// <remarks>This is a stored format. A node drops members that it does not know when it makes a change, so a new member
/// needs a feature level.</remarks>
/// <param name="SigningKey">Signs the tokens of sessions. The first change creates it.</param>
/// <param name="Roles">Without the <see cref="Role.BuiltIn"/> ones.</param>
/// <param name="Logouts">The sessions that were ended before they expired.</param>
internal sealed record AccessState(
    bool IsLoginRequired,
    byte[] SigningKey,
    ImmutableArray<User> Users,
    ImmutableArray<Role> Roles,
    ImmutableArray<ApiToken> Tokens,
    ImmutableArray<Logout> Logouts,
    IdentityProvider? Provider = null)
{
    /// <summary>The meta group sends the whole state to every node with each change.</summary>
    public const int BytesMax = 512 * 1024;

    public const int NameCharactersMax = 64;
    public const int SigningKeyBytes = 32;

    public static readonly AccessState Empty = new(false, [], [], [], [], []);

    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameCharactersMax && char.IsAsciiLetterOrDigit(name[0])
        && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '@' or '-');

    /// <exception cref="JsonException">The content is damaged.</exception>
    public static AccessState Decode(ReadOnlyMemory<byte> content) => content.IsEmpty
        ? Empty
        : JsonSerializer.Deserialize(content.Span, AccessStateJson.Default.AccessState) ?? throw new JsonException();

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, AccessStateJson.Default.AccessState);

    public User? FindUser(string name) => Users.FirstOrDefault(user => user.Name == name);

    public Role? FindRole(string name) => Role.BuiltIn.Concat(Roles).FirstOrDefault(role => role.Name == name);

    /// <summary>The bytes that count towards <see cref="BytesMax"/>. Logouts have a limit of their own.</summary>
    public int Size() => (this with { Logouts = [] }).Encode().Length;

    public bool IsAdministrator(User user) =>
        user.Roles.Any(role => FindRole(role)?.Permissions.HasFlag(Permissions.Administer) == true);

    /// <summary>Whether there is an administrator who can log in.</summary>
    public bool HasAdministrator(DateTimeOffset now) => Users.Any(user => IsAdministrator(user) && CanLogIn(user, now));

    /// <summary>Keeps the secrets out of logs.</summary>
    public override string ToString() => $"{Users.Length} users, {Roles.Length} roles and {Tokens.Length} tokens";

    private bool CanLogIn(User user, DateTimeOffset now) =>
        user.PasswordHash is not null
        || user.Certificate
        || Tokens.Any(token => token.User == user.Name && token.Expires > now);
}

/// <param name="Id">Random, so that a new user inherits nothing from a deleted one with the same name.</param>
/// <param name="Stamp">Random. Sessions are valid only while it stays the same.</param>
/// <param name="Certificate">A client certificate with the user's name identifies the user.</param>
internal sealed record User(
    string Name,
    string Id,
    string Stamp,
    ImmutableArray<string> Roles,
    string? PasswordHash = null,
    bool Certificate = false,
    int? RateLimit = null)
{
    public override string ToString() => Name;
}

/// <param name="Hash">The SHA-256 of the token. A fast hash is enough, because the token has 256 random bits.</param>
internal sealed record ApiToken(
    string Id, string User, byte[] Hash, DateTimeOffset Expires, string? Description = null)
{
    /// <summary>It is not stored, so it is null except in the change that issues the token.</summary>
    [JsonIgnore]
    public TimeSpan? Lifetime { get; init; }
}

internal sealed record Logout(string Session, DateTimeOffset Expires);

/// <param name="Stamp">Random, and new each time the provider is set with another issuer, audience or claim.</param>
internal sealed record IdentityProvider(
    string Stamp,
    string Issuer,
    string Audience,
    string UserClaim,
    string GroupsClaim,
    ImmutableArray<GroupRole> Groups)
{
    public static bool IsIssuer(string text) => Uri.TryCreate(text, UriKind.Absolute, out var issuer)
        && issuer is ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
            and { UserInfo: "", Query: "", Fragment: "" };

    /// <summary>If only the groups change, tokens that were checked stay valid, and their watches stay open.</summary>
    /// <param name="stamp">A new random text.</param>
    public IdentityProvider Replacing(IdentityProvider? old, string stamp) => this with
    {
        Stamp = old is not null && old with { Stamp = Stamp, Groups = Groups } == this ? old.Stamp : stamp,
    };
}

internal sealed record GroupRole(string Group, string Role);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AccessState))]
internal sealed partial class AccessStateJson : JsonSerializerContext;
