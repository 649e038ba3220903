using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("Access", "The cluster's users, roles, API tokens and OpenID Connect provider, without their secrets.")]
internal sealed class AccessDocument
{
    [Field("The cluster refuses requests without credentials.")]
    [JsonRequired]
    public bool LoginRequired { get; set; }

    [Field("The users, by name.")]
    public UserDocument[] Users { get; set; } = [];

    [Field("The roles, by name.")]
    public RoleDocument[] Roles { get; set; } = [];

    [Field("The API tokens that have not expired.")]
    public ApiTokenDocument[] Tokens { get; set; } = [];

    [Field("The OpenID Connect provider, if there is one.")]
    public ProviderDocument? Provider { get; set; }
}

[Document("User", "A user.")]
internal sealed class UserDocument
{
    [Field("The user's name.")]
    public string Name { get; set; } = "";

    [Field("The user's roles.")]
    public string[] Roles { get; set; } = [];

    [Field("The user can log in with a password.")]
    public bool HasPassword { get; set; }

    [Field("A client certificate whose common name is the user's name identifies the user.")]
    public bool Certificate { get; set; }

    [Field("The user's own limit on requests per second at each node.")]
    public int? RateLimit { get; set; }
}

[Document("UserChange", "A new user, or changes to a user. What is absent stays as it is.", IsClosed = true)]
internal sealed class UserChangeDocument
{
    [Field("1 to 64 ASCII letters, digits and the characters `._@-`, beginning with a letter or a digit.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("A password of 8 to 1,024 characters. Setting it ends the user's sessions.")]
    public string? Password { get; set; }

    [Field("Remove the user's password, and end the user's sessions.")]
    public bool? RemovePassword { get; set; }

    [Field("Whether a client certificate whose common name is the user's name identifies the user.")]
    public bool? Certificate { get; set; }

    [Field("Roles that the user gets.")]
    public string[]? AddRoles { get; set; }

    [Field("Roles that the user loses.")]
    public string[]? RemoveRoles { get; set; }

    [Field("The most requests per second at each node. It overrides the limits of roles; 0 removes it.", Minimum = 0)]
    public int? RateLimit { get; set; }
}

[Document("Role", "A role.")]
internal sealed class RoleDocument
{
    [Field("The role's name.")]
    public string Name { get; set; } = "";

    [Field("Every cluster has this role, and it cannot be changed.")]
    public bool BuiltIn { get; set; }

    [Field("What the role may do with the cluster.", Words = ["monitor", "operate", "backup", "administer"])]
    public string[] Permissions { get; set; } = [];

    [Field("What the role may do with keys.")]
    public GrantDocument[] Grants { get; set; } = [];

    [Field("The most requests per second at each node, for each user with this role.")]
    public int? RateLimit { get; set; }
}

[Document("RoleChange", "A new role, or changes to a role. What is absent stays as it is.", IsClosed = true)]
internal sealed class RoleChangeDocument
{
    [Field("1 to 64 ASCII letters, digits and the characters `._@-`, beginning with a letter or a digit.")]
    [JsonRequired]
    public string Name { get; set; } = "";

    [Field("Permissions that the role gets.", Words = ["monitor", "operate", "backup", "administer"])]
    public string[]? AddPermissions { get; set; }

    [Field("Permissions that the role loses.", Words = ["monitor", "operate", "backup", "administer"])]
    public string[]? RemovePermissions { get; set; }

    [Field("Rights that the role gets.")]
    public GrantDocument[]? AddGrants { get; set; }

    [Field("Rights that the role loses. It must have them on exactly these prefixes.")]
    public GrantDocument[]? RemoveGrants { get; set; }

    [Field("The most requests per second at each node, for each user with this role; 0 removes it.", Minimum = 0)]
    public int? RateLimit { get; set; }
}

[Document(
    "Grant",
    "Rights on the keys and locks that begin with a prefix, or on one journal, collection or queue.",
    IsClosed = true)]
internal sealed class GrantDocument
{
    [Field("The prefix, if it is UTF-8. The empty prefix covers everything.")]
    public Utf8Text? Prefix { get; set; }

    [Field("The prefix in base64url. Beside the name of a journal, collection or queue, it is opaque and optional.")]
    public Base64Bytes? Prefix64 { get; set; }

    [Field("The name of a journal. The rights also cover its projections.")]
    public string? Journal { get; set; }

    [Field("The name of a collection, with the prefix of its view.")]
    public string? Collection { get; set; }

    [Field("The name of a queue of reminders.")]
    public string? Queue { get; set; }

    [Field("The rights.", Words = ["read", "write", "lock"])]
    [JsonRequired]
    public string[] Rights { get; set; } = [];
}

[Document("Name", "Names a user or a role.", IsClosed = true)]
internal sealed class NameDocument
{
    [Field("The name.")]
    [JsonRequired]
    public string Name { get; set; } = "";
}

[Document("ApiToken", "An API token. It has the rights that its user has at the time of each request.")]
internal sealed class ApiTokenDocument
{
    [Field("Names the token in lists and in the audit log. It is not secret.")]
    [JsonRequired]
    public string Id { get; set; } = "";

    [Field("The token's user.")]
    public string User { get; set; } = "";

    [Field("What the token is for.")]
    public string? Description { get; set; }

    [Field("When the token expires.")]
    public DateTimeOffset Expires { get; set; }

    [Field("The secret, for `Authorization: Bearer ...`. Only the response that creates the token has it.")]
    public string? Token { get; set; }
}

[Document("ApiTokenRequest", "A new API token.", IsClosed = true)]
internal sealed class ApiTokenRequestDocument
{
    [Field("The token's user.")]
    [JsonRequired]
    public string User { get; set; } = "";

    [Field("What the token is for, in at most 100 characters.")]
    public string? Description { get; set; }

    [Field("The token's lifetime in milliseconds: by default 90 days, and at most ten years.", Minimum = 1)]
    public long? ExpiresAfterMs { get; set; }
}

[Document("ApiTokenId", "Names an API token.", IsClosed = true)]
internal sealed class ApiTokenIdDocument
{
    [Field("The token's id.")]
    [JsonRequired]
    public string Id { get; set; } = "";

    [Field("Also revoke every token that expired no later than this one, which must have expired.")]
    public bool? AndOlder { get; set; }
}

[Document("Provider", "The OpenID Connect provider whose JWTs the cluster accepts.", IsClosed = true)]
internal sealed class ProviderDocument
{
    [Field("The provider's URL, exactly as in its tokens. It must be https, unless the provider is on loopback.")]
    [JsonRequired]
    public string Issuer { get; set; } = "";

    [Field("The audience that tokens must have.")]
    [JsonRequired]
    public string Audience { get; set; } = "";

    [Field("The claim that names the user in the audit log.", Default = "sub")]
    public string? UserClaim { get; set; }

    [Field("The claim that lists the user's groups. Dots lead into nested objects.", Default = "groups")]
    public string? GroupsClaim { get; set; }

    [Field("The roles that the members of each group have. Other groups give no rights.")]
    [JsonRequired]
    public GroupRoleDocument[] Groups { get; set; } = [];
}

[Document("GroupRole", "Gives a role to the members of one of the provider's groups.", IsClosed = true)]
internal sealed class GroupRoleDocument
{
    [Field("A value of the claim that lists groups.")]
    [JsonRequired]
    public string Group { get; set; } = "";

    [Field("A role of the store.")]
    [JsonRequired]
    public string Role { get; set; } = "";
}

[Document("AccessChanged", "The meta group has stored the change, and the nodes enforce it.")]
internal sealed class AccessChangedDocument
{
    [Field("The nodes that did not confirm the change. Each enforces it as soon as it hears from the others.")]
    [JsonRequired]
    public string[] UnconfirmedNodes { get; set; } = [];
}

[Document("SavedAccess", "The users, roles, API tokens and provider for a backup.")]
internal sealed class SavedAccessDocument
{
    [Field("Opaque. It has the hashes of passwords and tokens, but not the key that signs sessions.")]
    [JsonRequired]
    public Base64Bytes Content { get; set; } = new(default);

    [Field("False if the meta group has no leader. The content is then the node's own copy, which can be old.")]
    [JsonRequired]
    public bool Confirmed { get; set; }
}

[Document("AccessRestore", "Asks to restore users, roles, API tokens and the provider.", IsClosed = true)]
internal sealed class AccessRestoreDocument
{
    [Field("The `content` that was saved.")]
    [JsonRequired]
    public Base64Bytes Content { get; set; } = new(default);

    [Field("Allow replacing users, roles and the provider that the cluster has in another form.")]
    public bool? Overwrite { get; set; }

    [Field("Change nothing, and only find out whether the restore would be refused.")]
    public bool? Check { get; set; }
}

[Document("AccessRestored", "The outcome of a restore of users, or what it would be.")]
internal sealed class AccessRestoredDocument
{
    [Field("The cluster refuses requests without credentials.")]
    [JsonRequired]
    public bool LoginRequired { get; set; }

    [Field("What the caller should know, such as that revoked credentials can be valid again.")]
    [JsonRequired]
    public string[] Warnings { get; set; } = [];

    [Field("The nodes that did not confirm the change. Each enforces it as soon as it hears from the others.")]
    [JsonRequired]
    public string[] UnconfirmedNodes { get; set; } = [];
}
