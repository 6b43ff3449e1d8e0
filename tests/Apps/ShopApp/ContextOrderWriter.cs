using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.ShopApp;

internal sealed class ContextOrderWriter(ILeaderElection election, IDbContextFactory<ShopContext> shop)
    : OrderWriter(election)
{
    protected override async Task WriteAsync(Term term, string note, CancellationToken cancellationToken)
    {
        await using var db = await shop.CreateDbContextAsync(cancellationToken);
        db.Add(new Order { Token = term.Token, Note = note });
        await db.SaveChangesFencedAsync(term, cancellationToken);
    }
}
