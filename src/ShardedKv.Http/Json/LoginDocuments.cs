using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("Login", "Either `user` and `password`, or `token`.", IsClosed = true)]
internal sealed class LoginDocument
{
    [Field("The user's name.")]
    public string? User { get; set; }

    [Field("The user's password.")]
    public string? Password { get; set; }

    [Field("An API token, or a JWT of the OpenID Connect provider. It is checked and returned as it is.")]
    public string? Token { get; set; }

    [Field("For browsers: put the token into a cookie that scripts cannot read, and not into the response.")]
    public bool? Cookie { get; set; }
}

[Document("LoginAnswer", "A successful login.")]
internal sealed class LoginAnswerDocument
{
    [Field("The user's name.")]
    [JsonRequired]
    public string User { get; set; } = "";

    [Field("Send it to any node as `Authorization: Bearer ...`. It is absent if the login asked for a cookie.")]
    public string? Token { get; set; }

    [Field("The milliseconds until the token expires.")]
    [JsonRequired]
    public long ExpiresInMs { get; set; }
}

[Document("PasswordChange", "A new password for the calling user.", IsClosed = true)]
internal sealed class PasswordChangeDocument
{
    [Field("The current password.")]
    [JsonRequired]
    public string Password { get; set; } = "";

    [Field("The new password, of 8 to 1,024 characters.")]
    [JsonRequired]
    public string NewPassword { get; set; } = "";
}

[Document("Caller", "Who the node takes the caller for, and what the caller may do.")]
internal sealed class CallerDocument
{
    [Field("The node refuses requests without the store's own credentials.")]
    [JsonRequired]
    public bool LoginRequired { get; set; }

    [Field("The user's name. It is absent if the request has no valid credentials.")]
    public string? User { get; set; }

    [Field(
        "How the user was recognized.",
        Words = ["password", "session", "token", "certificate", "provider", "recovery", "application"])]
    public string? Method { get; set; }

    [Field("The user's roles.")]
    public string[] Roles { get; set; } = [];

    [Field("What the caller may do with the cluster.", Words = ["monitor", "operate", "backup", "administer"])]
    public string[] Permissions { get; set; } = [];

    [Field("What the caller may do with keys.")]
    public GrantDocument[] Grants { get; set; } = [];
}

[Document("NodeAddresses", "Where clients can reach the cluster.")]
internal sealed class NodeAddressesDocument
{
    [Field("The HTTP address of each node that has one, as `httpAddress` in the status. Read-only nodes are left out.")]
    [JsonRequired]
    public string[] Addresses { get; set; } = [];

    [Field("The nodes that have an HTTP address and a zone, or are read-only. It is left out if there are none.")]
    public NodeLocationDocument[]? Nodes { get; set; }

    [Field("What the answering node offers.")]
    public AnsweringNodeDocument? ThisNode { get; set; }
}

[Document("NodeLocation", "What lets a client read from a node near it.")]
internal sealed class NodeLocationDocument
{
    [Field("The node's HTTP address.")]
    [JsonRequired]
    public string Address { get; set; } = "";

    [Field("The node's zone. It is left out if the node has none.")]
    public string? Zone { get; set; }

    [Field("Whether the node is read-only.")]
    public bool IsReadOnly { get; set; }
}

[Document("AnsweringNode", "What lets a client send its requests the shortest way.")]
internal sealed class AnsweringNodeDocument
{
    [Field("The key hashes whose shards this node leads: the start and the end of each range, in ascending order.")]
    public long[]? Leads { get; set; }

    [Field("Whether only the text in braces is hashed, if a key has some.")]
    public bool HashesTags { get; set; }

    [Field("Whether this user can send `POST /v1/calls`.")]
    public bool TakesCalls { get; set; }
}
