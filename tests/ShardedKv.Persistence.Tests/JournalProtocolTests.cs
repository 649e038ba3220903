using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

[Trait("Category", "Long")]
public sealed class JournalProtocolTests : JournalProtocolContract
{
    protected override string Hocon => NodeSpec.In(Folder);
}
